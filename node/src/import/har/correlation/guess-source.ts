import { changesSomething, isCallNumber, type Place, valuesOf } from '../../http/request.ts';
import type { ReaderParts } from '../../reader.ts';
import { isCountName, isIdName, looksLikeId } from '../../values/id-names.ts';
import { showsOwn } from '../../values/marks.ts';
import type { Entry } from '../entries.ts';
import { agrees, type Choice, chooseByValue, hasChanged, type Source, type Use } from './choose-source.ts';
import type { SourceIndex } from './source-index.ts';

export interface Guess {
  readonly choice: Choice;
  readonly isLikely: boolean;
}

/** Looks for the source of a short value whose name has led to none. A replay may reverse `isLikely`. */
export function guessSource(
  use: Use,
  sources: readonly Source[],
  index: SourceIndex,
  entry: Entry,
  parts: ReaderParts,
): Guess | null {
  const { value, role, isBare } = use;
  const agreeing = sources.filter((source) => agrees(source, use));
  // A field of the same name that has kept the value shows that the value does not depend on the iteration.
  const isKept = agreeing.some(
    ({ kind, producer, isListed }) => /field|choice/.test(kind) && (producer.change === null || !isListed),
  );
  if (isKept || value === '0') return null;
  // The third item of a list often has the id 3, so a count is first looked for among the counts.
  const counts = isCountName(use.place.name) ? sources.filter(({ name }) => isCountName(name)) : [];
  const choice = looksLikeId(value)
    ? (chooseByValue(counts) ?? chooseByValue(sources) ?? chooseByValue(index.nearMarks(value)))
    : chooseByValue(sources.filter(({ kind }) => kind === 'field'));
  if (choice === null) return null;
  if (hasChanged(choice)) return { choice, isLikely: !isCoincidence(use, choice, entry, parts) };
  return role === 'id' && agreeing.length === 0 ? { choice, isLikely: value.length > 1 || isBare } : null;
}

/** Small numbers are everywhere, so the `1` of `quantity=1` or `active=1` may equal a new id by chance. */
function isCoincidence(
  { value, place, role, isBare }: Use,
  { source }: Choice,
  entry: Entry,
  { marks, lessons }: ReaderParts,
): boolean {
  if (!/^\d\d?0*$/.test(value)) return false;
  if (place.in === 'header') return true;
  const followsChange = source.producer.change !== null;
  const namesItem = place.in === 'path' || isBare;
  if (role === 'id' && source.role === 'id' && (namesItem || value.length > 1)) return false;
  if (namesItem) return isCountName(source.name) || !followsChange;
  if (role === 'state') return source.role !== 'state';
  // A count or a version does not become an id, and an id does not become a count.
  if (isCountName(source.name) || source.role === 'state') return value === '1' || isIdName(place.name);
  if (isCountName(place.name) || (value === '1' && !followsChange)) return true;
  if (changesSomething(entry.request)) {
    // A request that names its item elsewhere has no need to name it here.
    const isItem = ([each, other]: readonly [string, Place]): boolean =>
      each === value &&
      other.name !== place.name &&
      !isCallNumber(entry.request, other) &&
      (other.in === 'path' || isIdName(other.name));
    return valuesOf(entry.request).some(isItem);
  }

  const played = lessons.responses.get(entry.response.number) ?? [];
  const missesMark = marks
    .shownIn(entry.response.text())
    .some((mark) => mark.isOn && played.some((each) => !showsOwn(each, mark)));
  return !missesMark && !isIdName(place.name);
}
