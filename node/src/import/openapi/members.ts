import { recordOf } from '../text/json.ts';
import { spaced } from '../text/names.ts';
import { type ApiDocument, type Fields, unlessUnreadable } from './document.ts';
import { Schema } from './schema.ts';

const limits = { depth: 4, members: 500 };

/** A string or a number within a body. */
export interface Member {
  readonly path: readonly (string | number)[];
  /** The words of all keys on its path, such as `owner login`, without envelopes such as `data`. */
  readonly name: string;
  /** The words of its own key. */
  readonly key: string;
  readonly isNumeric: boolean;
}

interface Node {
  readonly path: readonly (string | number)[];
  readonly words: readonly string[];
  readonly schemas: readonly unknown[];
  readonly example: unknown;
}

const envelope = /^(?:data|results?|items?|payload|records?|content|value|response|entries)$/;

/** Lists the members of a body, the outer ones first, as far as its schema or example shows them. */
export function membersOf(
  document: ApiDocument,
  media: Fields,
  isEnvelope?: (key: string) => boolean,
): readonly Member[] {
  const members: Member[] = [];
  const nodes: Node[] = [{ path: [], words: [], schemas: [media.schema], example: document.exampleOf(media) }];
  for (const { path, words, schemas, example: given } of nodes) {
    const schema = unlessUnreadable(() => Schema.variants(document, schemas)[0]);
    if (!schema) continue;
    const example = given ?? schema.examples[0];
    const keys = [...new Set([...schema.properties.keys(), ...Object.keys(recordOf(example))])];
    const add = (node: Node): unknown =>
      path.length < limits.depth && nodes.length < limits.members && nodes.push(node);
    if (schema.type === 'array' || Array.isArray(example))
      add({ path: [...path, 0], words, schemas: schema.all('items'), example: [example].flat()[0] });
    else if (keys.length > 0) {
      const { properties } = schema;
      const isWrapper = words.length === 0 && !keys.includes('id');
      for (const key of keys) {
        const isSkipped = isWrapper && (keys.length === 1 || envelope.test(key) || isEnvelope?.(key) === true);
        add({
          path: [...path, key],
          words: isSkipped ? words : [...words, spaced(key)],
          schemas: properties.get(key) ?? [],
          example: recordOf(example)[key],
        });
      }
    } else if (!['object', 'boolean'].includes(schema.type) && typeof path.at(-1) === 'string') {
      const key = spaced(String(path.at(-1)));
      const isNumeric = schema.isNumeric || typeof example === 'number';
      members.push({ path, key, name: words.join(' ') || key, isNumeric });
    }
  }
  return members;
}
