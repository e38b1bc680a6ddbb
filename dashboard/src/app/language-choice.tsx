import { useState } from "react";
import { isOriginUp } from "@/api/nodes";
import languages from "@/lib/languages.json";
import { language } from "@/lib/messages";
import { remember } from "@/lib/storage";

/** Each language is a build of its own (see boot.js), so a change reloads the page. */
export function LanguageChoice() {
  const [chosen, setChosen] = useState<string>(language.tag);
  const [isDown, setDown] = useState(false);
  const choose = async (tag: string) => {
    setChosen(tag);
    remember("language", tag);
    if (await isOriginUp()) location.reload();
    else setDown(true);
  };
  return (
    <div className="flex flex-col gap-2">
      <select
        aria-label={language.label}
        translate="no"
        value={chosen}
        onChange={({ target }) => choose(target.value)}
        className="min-h-10 rounded-lg border border-line-strong bg-surface pr-8 pl-3 text-ink"
      >
        {Object.entries(languages).map(([tag, name]) => (
          <option key={tag} value={tag} lang={tag}>
            {name}
          </option>
        ))}
      </select>
      {isDown && (
        <p role="alert" className="max-w-56 text-[0.83rem] text-bad">
          {language.nodeDown}
        </p>
      )}
    </div>
  );
}
