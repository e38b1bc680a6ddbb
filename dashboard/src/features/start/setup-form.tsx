import { ExternalLink } from "lucide-react";
import { adapter, prefixOf } from "@/lib/coin";
import { schemes, start } from "@/lib/messages";
import { formatBasisPoints } from "@/lib/number";
import { Disclosure } from "@/ui/disclosure";
import { SelectField, TextField } from "@/ui/field";
import { ForeignAddressLink } from "@/ui/pool/foreign-address";
import { Segmented } from "@/ui/segmented";
import { byId, serverName } from "./server-name";
import type { Setup } from "./setup";

/** The address, mining program and node. */
export function SetupForm({ setup }: { setup: Setup }) {
  const { address, change, errors, foreign } = setup;
  return (
    <form className="flex flex-col gap-4" onSubmit={(event) => event.preventDefault()}>
      <TextField
        label={address.isFromLink ? start.linkedAddress : start.address}
        hint={address.isFromLink ? start.linkedHint : start.addressHint}
        error={errors.address}
        value={address.text}
        onChange={(event) => address.change(event.target.value)}
        placeholder={adapter.placeholder(setup.prefix)}
        spellCheck={false}
        autoComplete="off"
        autoCapitalize="none"
        className="font-mono text-sm"
      />
      {foreign && (
        <ForeignAddressLink
          coin={foreign.coin}
          href={`${prefixOf(foreign.coin.name)}/start?address=${foreign.address}`}
        />
      )}
      {adapter.walletsUrl && (
        <a
          href={adapter.walletsUrl}
          target="_blank"
          rel="noreferrer"
          className="link -mt-3 inline-flex min-h-7 w-fit items-center gap-1 text-sm"
        >
          {start.getWallet} <ExternalLink size={13} aria-hidden />
        </a>
      )}
      {!setup.isLoading && (
        <>
          {setup.devices.length > 1 && (
            <div className="flex items-center justify-between gap-3">
              <span aria-hidden className="text-sm font-medium">
                {start.device}
              </span>
              <Segmented
                label={start.device}
                value={setup.device}
                options={setup.devices.map((device) => [device, device.toUpperCase()] as const)}
                onChange={(device) => change({ device, programId: null })}
              />
            </div>
          )}
          <Disclosure title={start.advanced}>
            <Advanced setup={setup} />
          </Disclosure>
        </>
      )}
    </form>
  );
}

function Advanced({ setup }: { setup: Setup }) {
  const { fields, change, errors, servers } = setup;
  return (
    <div className="flex flex-col gap-4">
      <TextField
        label={start.worker}
        hint={start.workerHint}
        error={errors.worker}
        value={fields.worker}
        onChange={(event) => change({ worker: event.target.value })}
        spellCheck={false}
        autoComplete="off"
      />
      <SelectField
        label={start.program}
        value={setup.program?.id ?? ""}
        onChange={(event) => change({ programId: event.target.value })}
      >
        {setup.programs.map((program) => (
          <option key={program.id} value={program.id}>
            {program.name}
          </option>
        ))}
      </SelectField>
      <SelectField
        label={start.node}
        value={setup.server?.id ?? ""}
        onChange={(event) => change({ serverId: Number(event.target.value) })}
      >
        {byId(servers).map((server) => (
          <option key={server.id} value={server.id}>
            {serverName(server)}
          </option>
        ))}
      </SelectField>
      <Options setup={setup} />
    </div>
  );
}

/** Options that a miner can pass in its password. */
function Options({ setup }: { setup: Setup }) {
  const { fields, change, errors } = setup;
  return (
    <div className="grid grid-cols-2 items-start gap-3">
      <SelectField
        label={start.scheme}
        value={fields.scheme}
        onChange={(event) => change({ scheme: event.target.value })}
      >
        {setup.schemes.map((offered) => (
          <option key={offered.name} value={offered.is_default ? "" : offered.name}>
            {schemes.names[offered.name] ?? offered.name} ({formatBasisPoints(offered.fee_bps)})
          </option>
        ))}
      </SelectField>
      <TextField
        label={start.difficulty}
        inputMode="numeric"
        hint={start.difficultyHint}
        error={errors.difficulty}
        value={fields.difficulty}
        onChange={(event) => change({ difficulty: event.target.value.trim() })}
      />
    </div>
  );
}
