import { standIn } from '../../plan/text.ts';
import type { IndexedTable } from '../../plan/rows.ts';

/** A first or last row of a table that is probably not data. */
export interface OddRow {
  readonly place: 'first' | 'last';
  readonly looksLike: 'units' | 'totals' | 'a note' | 'a dividing line';
}

/** The rows of a longer table are sampled evenly. */
const maxSampledRows = 2_000;
const maxSampledCells = 100_000;
const minTotal = 10;

/**
 * Finds the units, totals and notes that spreadsheets have around their data. One unusual value is not enough, because
 * ordinary data contain unusual values too.
 */
export function oddRows(table: Pick<IndexedTable, 'row' | 'rowCount'>): readonly OddRow[] {
  const last = table.rowCount - 1;
  if (last < 2) return [];
  const count = Math.min(table.rowCount, maxSampledRows, Math.ceil(maxSampledCells / table.row(0).length));
  const rows = Array.from({ length: count }, (_, at) => table.row(Math.round((at * last) / (count - 1))));
  // In JSON, the keys say what the values are.
  if (rows.some((cells) => cells.some(({ isJson }) => isJson))) return [];
  const texts = rows.map((cells) => cells.map(({ text }) => text.slice(0, 100).trim()));
  return (['first', 'last'] as const).flatMap((place) => {
    const [row, ...others] = place === 'first' ? texts : texts.toReversed();
    const columnAt = (at: number): readonly string[] => others.map((cells) => cells[at]!);
    const columns = row!.map((value, at) => compared(value, columnAt(at)));
    const looksLike = likenessOf(columns, others.length);
    return looksLike === null
      ? []
      : [{ place, looksLike: looksLike === 'units' && place === 'last' ? 'a note' : looksLike }];
  });
}

/** How a value differs from the others of its column. */
interface Comparison {
  readonly value: string;
  /** All other values have one form: they are all numbers, all dates or the like. */
  readonly hasForm: boolean;
  /** The other values have one form, and this value does not have it. */
  readonly breaksForm: boolean;
  /** This value is missing, and no other value is. */
  readonly isOnlyGap: boolean;
  readonly isLabel: boolean;
  readonly isLargest: boolean;
  readonly isSum: boolean;
}

function compared(value: string, others: readonly string[]): Comparison {
  // Leave out the row at the other end of the table, which may be odd as well.
  const inner = others.length > 2 ? others.slice(0, -1) : others;
  const given = inner.filter((each) => !missing.test(each));
  const form = given.length < 2 ? undefined : forms.find((each) => given.every((text) => each.test(text)));
  const isMissing = missing.test(value);
  const readings = form === number && number.test(value) ? [withPoint, withComma] : [];
  const sizes = readings.map((read) => ({
    own: read(value),
    rest: others.filter((each) => number.test(each)).map(read),
  }));
  return {
    value,
    hasForm: form !== undefined,
    breaksForm: form !== undefined && !isMissing && !form.test(value),
    isOnlyGap: isMissing && given.length === inner.length,
    isLabel: totalsLabel.test(value) && !inner.some((each) => totalsLabel.test(each)),
    isLargest: sizes.some(({ own, rest }) => own > Math.max(...rest)),
    // A small or repeated value is the sum only by chance, as in 1, 0, 1, 2 or 0, 50, 0, 50.
    isSum: sizes.some(
      ({ own, rest }) =>
        Math.abs(own) >= minTotal &&
        !rest.includes(own) &&
        Math.abs(rest.reduce((sum, each) => sum + each) - own) < 0.011,
    ),
  };
}

function likenessOf(columns: readonly Comparison[], otherRows: number): OddRow['looksLike'] | null {
  const count = (test: (column: Comparison) => boolean): number => columns.filter(test).length;
  const breaks = count((each) => each.breaksForm);
  const gaps = count((each) => each.isOnlyGap);
  const sums = count((each) => each.isSum);
  if (otherRows >= 3 && gaps + breaks > 0 && columns.every(({ value }) => /^[-=]{3,}$/.test(value)))
    return 'a dividing line';
  if (count((each) => each.isLabel) > 0 && breaks + gaps + sums + count((each) => each.isLargest) > 0) return 'totals';
  if (otherRows >= 3 && sums > 0 && sums + breaks + gaps >= 2) return 'totals';
  const units = count(({ breaksForm, value }) => breaksForm && unit.test(value));
  const fitting = count(({ hasForm, breaksForm, value }) => hasForm && !breaksForm && !missing.test(value));
  if (units > 0 && (fitting === 0 || units > 1)) return 'units';
  if (otherRows < 3 || fitting > 0) return null;
  const words = count(({ breaksForm, value }) => breaksForm && !/\d/.test(value) && !standIn.test(value));
  const values = columns.filter(({ value }) => !missing.test(value));
  if (values.length === 1 && gaps > 0 && (breaks > 0 || /^[#*(]|: |(?:\S+ ){3}/.test(values[0]!.value)))
    return 'a note';
  return words > 0 && words + gaps >= 2 ? 'units' : null;
}

const missing = /^(?:[-–—?]*|n\/?a|null|none|nan|unknown)$/i;
/** Matches a number with an optional sign, currency or percent sign, and with the separators of any country. */
const number =
  /^[(+−-]?(?:\p{Sc}|[A-Z]{3} )?\s?[+−-]?[.,]?\d[\d.,'’\s]*(?:[eE][+-]?\d+)?\s?(?:\p{Sc}|%|[A-Z]{3})?\)?-?$/u;
const forms = [
  /^\d{1,4}([-/.])\d\d?\1\d{1,4}(?:[T ].*)?$|^\d\d?:\d\d(?::\d\d)?$/,
  number,
  /^[^@\s]+@[^@\s]+$/,
  /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i,
  /^(?:true|false)$/i,
];

const signOf = (text: string): number => (/^\D*[(−-]|-$/.test(text) ? -1 : 1);
const withPoint = (text: string): number => signOf(text) * Number(text.replace(/[^\d.]/g, ''));
const withComma = (text: string): number => signOf(text) * Number(text.replace(/[^\d,]/g, '').replace(',', '.'));

const totalsLabel =
  /^(?:(?:grand |sub-?)?total(?:s|e|es|t)?|totaal|sum|summe|summa|suma|soma|somme|gesamt(?:summe|ergebnis)?|insgesamt|razem|average|mean|итого|всего|合計|合计|总计|Σ)(?: général| general| geral)?\s?(?::|\(.*\)|\d+ \p{L}+)?$/iu;

const unitNames =
  'eur usd gbp chf jpy cny inr cad aud euros? dollars? cents? [kmµ]?g lbs? oz t [kcm]?m[23²³]? in ft mi m?l [mµn]?s secs? min h hrs? ' +
  '(?:second|minute|hour|day|week|month|year|byte|piece|unit|item)s? pcs? stk stück qty count percent [kmgt]i?b k?wh? k?hz °[cf]? ' +
  'int integer number float decimal date yyyy.mm.dd (?:dd.mm|mm.dd).yyyy hh:mm(?::ss)?';
const unit = new RegExp(
  String.raw`^(?:[(\[].+[)\]]|(?:in )?(?:\p{Sc}|[%#]|${unitNames.replaceAll(' ', '|')})\.?(?: ?/.+)?)$`,
  'iu',
);
