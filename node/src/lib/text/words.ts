/** Splits a name such as `X-CSRFToken` or `order_id` into words in lower case. */
export function wordsOf(name: string): readonly string[] {
  const withoutAccents = name.normalize('NFD').replace(/\p{M}/gu, '');
  return (withoutAccents.match(/[A-Z]+(?![a-z])\d*|[A-Z]?[a-z]+\d*|\d+/g) ?? []).map((word) => word.toLowerCase());
}

/** Returns whether a value looks random: it has no spaces, and has digits or is long with several capitals. */
export const looksRandom = (value: string): boolean =>
  value.length >= 8 && !/\s/.test(value) && (/\d/.test(value) || /^(?=.*[A-Z].*[A-Z].*[A-Z]).{20,}$/.test(value));

/** Returns the words of a name, separated by spaces: `order id` for `orderId`. */
export const spaced = (name: string): string => wordsOf(name).join(' ');

/** For each letter from a to z, the letters that often follow it in English. Over half of all pairs are missing. */
const followers = `bcdfgiklmnprstuvwxy aeilorstuy acehiklorstuy adegilmorsuvy abcdefghilmnopqrstuvwxy aefilorstuy
  aeghilnorsu aeilmoprstu abcdefgklmnoprstvxz eosu eins adeilopstuvy abeilmopsuy acdefgiklmnoprstuvy abcdfgiklmnoprstuvwx
  aehiloprstu u acdefgiklmnoprstuvwy acefhiklmoprstuwy acdefhilmorstuwy abcdefgilmnoprst aeio aehilnors ceipt eimnopst
  ei`.split(/\s+/);

/** Returns whether a text has eight or more letters in a row with three unusual pairs. Two joined words may have one. */
export const hasRandomLetters = (text: string): boolean =>
  (text.toLowerCase().match(/[a-z]{8,}/g) ?? []).some((letters) => {
    const isUnusual = (_: string, at: number): boolean =>
      !followers[letters.charCodeAt(at) - 97]!.includes(letters[at + 1]!);
    return letters.slice(0, -1).split('').filter(isUnusual).length >= 3;
  });
