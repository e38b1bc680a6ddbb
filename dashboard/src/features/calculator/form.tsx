import { calculator, numbers } from "@/lib/messages";
import { trimmed, typedNumber } from "@/lib/typed";
import { SelectField, TextField } from "@/ui/field";
import { type Inputs, positive, UNITS } from "./inputs";

function wrong(text: string, isCost: boolean): string | undefined {
  if (trimmed(text) === "") return undefined;
  const typed = typedNumber(text);
  if (typed !== null && typeof typed !== "string") return numbers.twoReadings(...typed);
  if (isCost) return typed === null ? calculator.badCost : undefined;
  return positive(text) === null ? calculator.badNumber : undefined;
}

/** The calculator's inputs. */
export function CalculatorForm({
  inputs,
  currency,
}: {
  inputs: Inputs;
  currency: string | undefined;
}) {
  const { fields, change } = inputs;
  const number = (label: string, text: string, onText: (text: string) => void, isCost = false) => (
    <TextField
      label={label}
      inputMode="decimal"
      value={text}
      error={wrong(text, isCost)}
      hint={isCost ? calculator.optional : undefined}
      onChange={(event) => onText(event.target.value)}
    />
  );
  return (
    <form className="flex flex-col gap-4" onSubmit={(event) => event.preventDefault()}>
      <div className="grid grid-cols-[1fr_6.5rem] items-start gap-2">
        {number(calculator.hashrate, fields.rate, (rate) => change({ rate }))}
        <SelectField
          label={calculator.unit}
          value={fields.unit}
          onChange={(event) => change({ unit: event.target.value })}
        >
          {UNITS.map(([name]) => (
            <option key={name}>{name}</option>
          ))}
        </SelectField>
      </div>
      {/* Without the coin's price, a cost cannot be compared with the earnings. */}
      {currency && (
        <div className="grid grid-cols-2 items-start gap-2">
          {number(calculator.power, fields.watts, (watts) => change({ watts }), true)}
          {number(calculator.priceIn(currency), fields.price, (price) => change({ price }), true)}
        </div>
      )}
    </form>
  );
}
