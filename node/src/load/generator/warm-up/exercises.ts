import { isRepeatedStep, nodesOf, wholeFlowOf } from '../../plan/flow.ts';
import { loadsResources, plainGet } from '../../plan/steps.ts';
import type { Assertion, Extraction, Scenario, Step } from '../../plan/plan.ts';
import type { ReaderSource } from '../scenario/reading/read-response.ts';
import type { Format } from './documents.ts';

/** A step with a single reader, because a failed assertion would keep the other readers of its step from running. */
export interface Exercise extends ReaderSource {
  readonly kind: ReaderKind;
}

export type ReaderKind = 'css' | 'xpath' | 'filter' | 'regex' | 'text' | 'field' | 'expression';

interface KindTraits {
  readonly format: Format;
  /** Whether such a reader can take milliseconds for a response of ordinary size. */
  readonly isCostly: boolean;
  /** These find something in the made-up document. The plan's own readers rarely do, and so stop halfway. */
  readonly matching: readonly Extraction[];
}

const name = 'found';
const blank = plainGet('warm-up', '/');
/**
 * Takes the place of a plain JSON field, for which only decompression is left to rehearse. The warm-up's requests read
 * such fields, and reading them in made-up documents too makes warm requests up to 5 % dearer.
 */
const decodingOnly: Step = { ...blank, assertions: [{ type: 'bodyContains', text: name }] };

export const readerKinds: Readonly<Record<ReaderKind, KindTraits>> = {
  css: {
    format: 'html',
    isCostly: true,
    matching: [
      { name, type: 'css', css: 'input[name=token]', attribute: 'value' },
      { name, type: 'css', css: '.card h2', attribute: null },
      { name, type: 'css', css: 'a#last', attribute: 'href' },
    ],
  },
  xpath: { format: 'xml', isCostly: true, matching: [{ name, type: 'xpath', xpath: '//item[@id="7"]/name' }] },
  filter: {
    format: 'json',
    isCostly: true,
    matching: [{ name, type: 'jsonPath', jsonPath: '$.items[?@.name == "a" || @.id == 7].price' }],
  },
  regex: { format: 'html', isCostly: true, matching: [{ name, type: 'regex', regex: 'href="([^"]+)">\\d' }] },
  text: { format: 'html', isCostly: false, matching: [] },
  field: { format: 'json', isCostly: false, matching: [] },
  expression: { format: 'json', isCostly: false, matching: [] },
};

export const matchingExercise = (kind: ReaderKind): Exercise => ({
  kind,
  step: { ...blank, extract: readerKinds[kind].matching },
  until: null,
});

/** Lists an exercise for each part of a scenario that may read a body. */
export function exercisesOf(scenario: Scenario): readonly Exercise[] {
  const conditions = nodesOf(wholeFlowOf(scenario)).flatMap((node): Exercise[] =>
    node.type === 'repeat' && isRepeatedStep(node) && node.until !== null
      ? [{ kind: 'expression', step: blank, until: node.until }]
      : [],
  );
  return [...scenario.steps.flatMap(exercisesOfStep), ...conditions];
}

export function exercisesOfStep(step: Step): readonly Exercise[] {
  const { extract, assertions, record, ...rest } = step;
  const bare: Step = hasWholeResponse(step) ? blank : { ...rest, extract: [], assertions: [] };
  const exercise = (kind: ReaderKind | null, only: Step): Exercise[] =>
    kind === null ? [] : [{ kind, step: kind === 'field' ? decodingOnly : only, until: null }];
  return [
    extract.flatMap((each) => exercise(kindOfReader(each), { ...bare, extract: [each] })),
    assertions.flatMap((each) => exercise(kindOfReader(each), { ...bare, assertions: [each] })),
    record === undefined ? [] : exercise('expression', { ...bare, record }),
    loadsResources(step) ? exercise('css', { ...blank, resources: step.resources }) : [],
  ].flat();
}

/** Only these steps ever use the reading thread. */
export const hasWholeResponse = (step: Step): boolean => step.kind === 'request' && step.stream === undefined;

function kindOfReader(reader: Extraction | Assertion): ReaderKind | null {
  switch (reader.type) {
    case 'css':
    case 'xpath':
    case 'regex':
    case 'expression':
      return reader.type;
    case 'bodyMatches':
      return 'regex';
    case 'bodyContains':
      return 'text';
    case 'jsonPath':
      // A path with variables cannot be parsed yet. Wildcards and descendants cost as much as filters.
      return /[?*]|\.\./.test('path' in reader ? reader.path : reader.jsonPath) ? 'filter' : 'field';
    case 'cookie':
    case 'header':
    case 'headerExists':
    case 'responseTime':
    case 'statusCode':
    case 'url':
      return null;
  }
}
