// Keeps pages working when the browser translates them.
//
// A translator replaces text nodes with its own elements. React still updates, moves and removes
// the original nodes, so the page would crash at its next update or show stale numbers. This module
// redirects DOM operations on a replaced node to its replacement, and restores a node whose text
// changes so that it is translated again.

/** Maps a removed node to its replacement. */
const replacements = new WeakMap<Node, Node>();
/** Nodes that already replace another one. */
const taken = new WeakSet<Node>();
/** Far more than any translator nests. */
const STEPS_MAX = 16;

/** Tracks replaced text nodes under `root`, and returns a function that stops tracking. */
export function surviveTranslation(root: Node): () => void {
  const observer = new MutationObserver(recordReplacements);
  observer.observe(root, { childList: true, subtree: true });
  const flush = () => recordReplacements(observer.takeRecords());
  const { insertBefore, removeChild } = Node.prototype;
  const value = Object.getOwnPropertyDescriptor(Node.prototype, "nodeValue");
  Node.prototype.removeChild = function <T extends Node>(this: Node, child: T): T {
    if (child.parentNode === this) return removeChild.call(this, child) as T;
    flush();
    const found = currentChildOf(child, this);
    if (found !== null) removeChild.call(this, found);
    return child;
  };
  Node.prototype.insertBefore = function <T extends Node>(
    this: Node,
    node: T,
    before: Node | null,
  ) {
    // The DOM treats undefined as null, and the plotting library relies on that.
    if (!before || before.parentNode === this) {
      return insertBefore.call(this, node, before) as T;
    }
    flush();
    return insertBefore.call(this, node, currentChildOf(before, this)) as T;
  };
  if (value?.set) {
    const { set } = value;
    Object.defineProperty(Node.prototype, "nodeValue", {
      ...value,
      set(this: Node, text: string | null) {
        if (this.parentNode === null) {
          flush();
          const found = replacements.get(this);
          found?.parentNode?.replaceChild(this, found);
        }
        set.call(this, text);
      },
    });
  }
  return () => {
    observer.disconnect();
    Object.assign(Node.prototype, { insertBefore, removeChild });
    if (value) Object.defineProperty(Node.prototype, "nodeValue", value);
  };
}

/** The child of `parent` that replaces or wraps `node`. */
function currentChildOf(node: Node, parent: Node): Node | null {
  let found: Node | null | undefined = node;
  for (let step = 0; found && step < STEPS_MAX; step += 1) {
    if (found.parentNode === parent) return found;
    found = found.parentNode ?? replacements.get(found);
  }
  return null;
}

/**
 * A translator either replaces a text in one step, or inserts the new element and then removes it.
 */
function recordReplacements(records: MutationRecord[]): void {
  for (const { addedNodes, removedNodes, previousSibling, nextSibling } of records) {
    const [removed] = removedNodes;
    if (removed === undefined || removed.parentNode !== null) continue;
    const near = [...addedNodes, previousSibling, nextSibling];
    const replacement = near.find((node) => isForeign(node) && !taken.has(node));
    if (!replacement) continue;
    replacements.set(removed, replacement);
    taken.add(replacement);
  }
}

/** Translators use an obsolete element that the site never renders. */
function isForeign(node: Node | null): node is Node {
  return node?.nodeName === "FONT";
}
