// Keeps pages alive that a browser translates.
//
// A translator takes texts out of the page and puts elements with other words into their place. React
// goes on to change, move and remove the texts it has made, which then are not where it left them: the
// page would break at its next change, or show old numbers for ever. So whoever wants to do something
// with a text that was replaced is led to what stands in its place, and a text that gets new words comes
// back, to be translated again.

/** What stands in the place of a node that was taken out. */
const standIns = new WeakMap<Node, Node>();
/** Nodes that stand for another one already. */
const taken = new WeakSet<Node>();
/** Far more than any translator nests. */
const STEPS_MAX = 16;

/** Notes whatever takes the place of texts in `root` from now on; what it gives ends that. */
export function surviveTranslation(root: Node): () => void {
  const observer = new MutationObserver(note);
  observer.observe(root, { childList: true, subtree: true });
  const look = () => note(observer.takeRecords());
  const { insertBefore, removeChild } = Node.prototype;
  const value = Object.getOwnPropertyDescriptor(Node.prototype, "nodeValue");
  Node.prototype.removeChild = function <T extends Node>(this: Node, child: T): T {
    if (child.parentNode === this) return removeChild.call(this, child) as T;
    look();
    const found = placeOf(child, this);
    if (found !== null) removeChild.call(this, found);
    return child;
  };
  Node.prototype.insertBefore = function <T extends Node>(
    this: Node,
    node: T,
    before: Node | null,
  ) {
    // The DOM takes undefined for null, and the plotting library relies on that.
    if (!before || before.parentNode === this) {
      return insertBefore.call(this, node, before) as T;
    }
    look();
    return insertBefore.call(this, node, placeOf(before, this)) as T;
  };
  if (value?.set) {
    const { set } = value;
    Object.defineProperty(Node.prototype, "nodeValue", {
      ...value,
      set(this: Node, text: string | null) {
        if (this.parentNode === null) {
          look();
          const found = standIns.get(this);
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

/** The child of `parent` that stands for a node: what replaced it, or what it was wrapped into. */
function placeOf(node: Node, parent: Node): Node | null {
  let found: Node | null | undefined = node;
  for (let step = 0; found && step < STEPS_MAX; step += 1) {
    if (found.parentNode === parent) return found;
    found = found.parentNode ?? standIns.get(found);
  }
  return null;
}

/** Who replaces a text either does so at once, or puts the new element beside it and removes it then. */
function note(records: MutationRecord[]): void {
  for (const { addedNodes, removedNodes, previousSibling, nextSibling } of records) {
    const [removed] = removedNodes;
    if (removed === undefined || removed.parentNode !== null) continue;
    const near = [...addedNodes, previousSibling, nextSibling];
    const standIn = near.find((node) => isForeign(node) && !taken.has(node));
    if (!standIn) continue;
    standIns.set(removed, standIn);
    taken.add(standIn);
  }
}

/** Translators use an element that no page of today has. */
function isForeign(node: Node | null): node is Node {
  return node?.nodeName === "FONT";
}
