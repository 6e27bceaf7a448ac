import {
  type Alias,
  type Document,
  isAlias,
  isCollection,
  isMap,
  isScalar,
  isSeq,
  parseDocument,
  type Scalar,
  visit,
  type YAMLMap,
} from 'yaml';
import { hidden } from './known-values.ts';
import { annotatedSchema, type JsonSchema, readDocument } from '../plan/document.ts';
import type { Mask } from '../plan/plan.ts';
import { withoutLookAlikes } from '../syntax/look-alikes.ts';
import { isHarmlessHeader, namesCredential, PlanValueMask } from './plan-value-mask.ts';

/** How to mask each key of a mapping. `*` stands for any other key. A list has the shape of its items. */
interface Shape {
  readonly [key: string]: Shape | Mask;
  readonly '*': Shape | Mask;
}

/** The schema is recursive, because steps contain steps, so `open` remembers the shapes that are being built. */
function shapeOf(schema: JsonSchema, inherited: Mask, open = new Map<unknown, Shape>()): Shape | Mask {
  const mask = schema.mask ?? inherited;
  const entry = schema.additionalProperties;
  if (entry && entry.properties !== undefined) return { '*': shapeOf(entry, mask, open) };
  const identity = (schema.items ?? schema).properties;
  const known = open.get(identity);
  if (known !== undefined) return known;
  const shape: Shape = { '*': mask };
  const withThis = identity === undefined ? open : new Map(open).set(identity, shape);
  const own = keysOf(schema)
    .map(([key, child]) => [key, shapeOf(child, mask, withThis)] as const)
    .filter(([, inner]) => inner !== mask);
  return own.length === 0 ? mask : Object.assign(shape, Object.fromEntries(own));
}

function keysOf({ properties = {}, items, oneOf = [], anyOf = [] }: JsonSchema): readonly [string, JsonSchema][] {
  return [...Object.entries(properties), ...[items ?? [], oneOf, anyOf].flat().flatMap(keysOf)];
}

const maskOf = (shape: Shape | Mask): Mask => (typeof shape === 'string' ? shape : maskOf(shape['*']));

/** Unknown keys are hidden. */
const planShape = shapeOf(annotatedSchema(), 'value');

/**
 * Returns a plan as YAML that can be shared. The values of headers, bodies, queries and test data become `***` whatever
 * their names, because no list of names finds every secret. Variables stay, and comments are left out. Never throws;
 * text that is not a YAML document within the limits of a plan becomes `***` as a whole. A large plan takes seconds.
 */
export function maskPlan(text: string): string {
  const readable = [withoutLookAlikes(text), text].find((each) => readDocument(each).violations.length === 0);
  if (readable === undefined) return `${hidden}\n`;
  // With this schema every value is a string, so numbers stay as they were written.
  const document = parseDocument(readable, { schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' });
  if (document.errors.length > 0 || !isMap(document.contents)) return `${hidden}\n`;
  const masker = new DocumentMasker(document);
  masker.mask(document.contents, planShape, '', null);
  masker.hideCredentialsEverywhere();
  return document.toString({ lineWidth: 0, directives: false, flowCollectionPadding: true });
}

class DocumentMasker {
  readonly #values = new PlanValueMask();
  readonly #targets = new Map<Alias, unknown>();
  /** The original text of each scalar. */
  readonly #written = new Map<Scalar, string>();
  /** The ways in which each scalar has been masked. Aliases may use one scalar in thousands of places. */
  readonly #uses = new Map<Scalar, Set<string>>();

  constructor(document: Document) {
    const anchors = new Map<string, unknown>();
    // A plan in JSON is usually one long line.
    const isOneBlock = isMap(document.contents) && document.contents.flow === true;
    document.comment = document.commentBefore = null;
    visit(document, {
      Node: (_key, node) => {
        node.comment = node.commentBefore = null;
        if (isAlias(node)) this.#targets.set(node, anchors.get(node.source));
        else if (node.anchor !== undefined) anchors.set(node.anchor, node);
        if (!isAlias(node)) delete node.tag;
        if (isOneBlock && isCollection(node)) node.flow = false;
        if (isOneBlock && isScalar(node) && /^[a-z]/i.test(textOf(node))) node.type = 'PLAIN';
      },
    });
  }

  /** Masks a node in place. `name` is the node's key, and `parent` is the mapping that contains the key. */
  mask(given: unknown, shape: Shape | Mask, name: string, parent: YAMLMap | null): void {
    const node = this.#resolved(given);
    if (isScalar(node)) this.#maskText(node, maskOf(shape), name, parent);
    if (isSeq(node)) for (const item of node.items) this.mask(item, shape, name, parent);
    if (!isMap(node)) return;
    if (shape === 'headerList') return this.mask(node, 'header', name, parent);
    for (const { key, value } of node.items) {
      const field = this.#textOf(key).trim();
      const isListed = typeof shape !== 'string' && Object.hasOwn(shape, field);
      // Users choose the keys of bodies, and `{password:hunter2}` is a single key.
      if (shape === 'value' || shape === 'data') this.mask(key, 'prose', '', null);
      this.mask(value, typeof shape === 'string' ? shape : shape[isListed ? field : '*']!, field, node);
    }
  }

  hideCredentialsEverywhere(): void {
    const hide = this.#values.credentialHider();
    for (const node of this.#uses.keys()) setText(node, hide(textOf(node)));
  }

  #maskText(node: Scalar, kind: Mask, name: string, parent: YAMLMap | null): void {
    const written = this.#written.get(node) ?? textOf(node);
    // A plain null removes the header. Masking would add quotes, and turn the null into the header's value.
    if (kind === 'header' && node.type === 'PLAIN' && /^(?:null|Null|NULL|~|)$/.test(written)) return;
    const subject = this.#subjectOf(name, parent);
    const uses = this.#uses.get(node) ?? new Set();
    const use = `${kind} ${namesCredential(subject)} ${kind === 'header' && isHarmlessHeader(subject)}`;
    if (uses.has(use)) return;
    const masked = this.#values.as(kind, subject, written);
    // If aliases use a scalar in several ways that hide different parts, the whole scalar is hidden.
    const before = uses.size === 0 ? written : textOf(node);
    if (masked !== written) setText(node, before === written || before === masked ? masked : hidden);
    this.#written.set(node, written);
    this.#uses.set(node, uses.add(use));
  }

  /** Returns the name that describes a value: its key or, in assertions and multipart forms, a sibling's value. */
  #subjectOf(name: string, parent: YAMLMap | null): string {
    const beside = (key: string): string => this.#textOf(parent?.get(key, true));
    if (name === 'expected') return beside('jsonPath') || beside('xpath') || beside('path') || beside('header');
    return name === 'value' ? beside('name') : name;
  }

  #resolved(node: unknown): unknown {
    return isAlias(node) ? this.#targets.get(node) : node;
  }

  #textOf(given: unknown): string {
    const node = this.#resolved(given);
    return isScalar(node) ? (this.#written.get(node) ?? textOf(node)) : '';
  }
}

const textOf = ({ value }: Scalar): string => (typeof value === 'string' ? value : '');

function setText(node: Scalar, text: string): void {
  if (text === textOf(node)) return;
  node.value = text;
  if (!text.includes('\n')) node.type = 'QUOTE_SINGLE';
}
