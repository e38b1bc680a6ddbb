/** The texts of a table's column by its label, with plain spaces. */
export function column(label: string): string[] {
  const cells = document.querySelectorAll(`td[data-label="${label}"]`);
  return [...cells].map((cell) => cell.textContent.replace(/\s+/g, " ").trim());
}
