/* Sorts names in the order that people expect. */

/* Return the sort key of a name. The key puts the number of digits in front of each
 * number, so "app-9" sorts before "app-10". The rest of the name needs no change, because
 * ids contain only "-", ".", "/", digits and lower-case letters. The codes of these
 * characters already have the right order. */
const keyOf = (text: string): string => text.replace(/0*(\d+)/g, (_, digits: string) => `0${String.fromCharCode(digits.length)}${digits}`);

/* With thousands of apps, this is much faster than Intl.Collator. */
export function sortedBy<T>(all: readonly T[], textOf: (one: T) => string): T[] {
  const keyed = all.map((one): [string, T] => [keyOf(textOf(one)), one]);
  keyed.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
  return keyed.map(([, one]) => one);
}
