/** Some browsers read the URL only after prompting for the file's location. */
const KEPT_MS = 60_000;

/** Saves the parts as one file. */
export function download(name: string, type: string, ...parts: BlobPart[]): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob(parts, { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), KEPT_MS);
}
