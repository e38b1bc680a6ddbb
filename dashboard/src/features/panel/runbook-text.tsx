// A runbook's Markdown as elements of the panel. It is never inserted as HTML.

import { Lexer, type MarkedToken, type Token, type Tokens } from "marked";
import { createElement, Fragment, type ReactNode } from "react";
import { useRead } from "@/api/panel";
import { Loaded, RowsSkeleton } from "@/ui/panel";
import { Code } from "./parts";
import { inline, RunbookButton, titleOf } from "./runbook";
import { withUnbrokenAmounts } from "./wording";

export default function RunbookText({ name }: { name: string }) {
  return (
    <Loaded
      query={useRead("/runbooks/{name}", { of: name, isOnce: true })}
      skeleton={<RowsSkeleton cells={1} />}
    >
      {({ markdown }) => render(Lexer.lex(markdown))}
    </Loaded>
  );
}

/** The parts of a runbook never move, so they need no keys. */
function each<T>(parts: T[], element: (part: T) => ReactNode) {
  return createElement(Fragment, null, ...parts.map(element));
}

function render(tokens: Token[]): ReactNode {
  return each(tokens as MarkedToken[], renderToken);
}

function renderToken(token: MarkedToken): ReactNode {
  switch (token.type) {
    case "space":
      return null;
    case "heading":
      return heading(token);
    case "paragraph":
      return <p>{render(token.tokens)}</p>;
    case "list":
      return list(token);
    case "table":
      return table(token);
    case "link":
      return link(token);
    case "strong":
      return <strong>{render(token.tokens)}</strong>;
    case "codespan":
      return <Code>{token.text}</Code>;
    case "text":
      return token.tokens ? render(token.tokens) : withUnbrokenAmounts(token.text);
    default:
      return token.raw;
  }
}

/** The dialog already has the title. */
function heading({ depth, tokens }: Tokens.Heading) {
  if (depth === 1) return null;
  if (depth === 2) return <h3 className="eyebrow mt-4 mb-1">{render(tokens)}</h3>;
  return <h4 className="mt-3 font-semibold">{render(tokens)}</h4>;
}

function list({ ordered, start, items }: Tokens.List) {
  const rows = each(items, (item) => <li>{render(item.tokens)}</li>);
  if (!ordered) return <ul className="list-disc space-y-1 pl-6">{rows}</ul>;
  return (
    <ol start={Number(start)} className="list-decimal space-y-1 pl-6">
      {rows}
    </ol>
  );
}

/** The panel's own tables turn a cell into columns on a phone, which would split a sentence. */
function table({ header, rows }: Tokens.Table) {
  const cells = (Cell: "th" | "td", row: Tokens.TableCell[]) => (
    <tr className="border-b border-line">
      {each(row, (cell) => (
        <Cell className="py-2 pr-4 text-left align-top">{render(cell.tokens)}</Cell>
      ))}
    </tr>
  );
  return (
    <table className="w-full table-fixed">
      <thead>{cells("th", header)}</thead>
      <tbody>{each(rows, (row) => cells("td", row))}</tbody>
    </table>
  );
}

/** Another runbook opens in place. The manual is not served, so a link to it gives its command. */
function link({ text: label, href }: Tokens.Link) {
  const name = /^(\w+)\.md/.exec(href)?.[1];
  if (name) return <RunbookButton name={name} label={label === name ? titleOf(name) : label} />;
  const topic = /^(?:recovery\/|\.\.\/\.\.\/docs\/(?!internals))(.+)\.md/.exec(href)?.[1];
  return inline(topic ? `${label} (\`raftpool help ${topic}\`)` : label);
}
