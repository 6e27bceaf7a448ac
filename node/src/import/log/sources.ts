import { shortList } from '../../lib/collections.ts';
import { sumBy } from '../../lib/sum.ts';
import { clip } from '../../lib/text/clip.ts';
import { detach } from '../../lib/text/detach.ts';
import { refuse } from '../reader.ts';
import type { SourceName } from './entry.ts';
import { familyOf, isName, isQuotedName } from './names.ts';

/** One value of a field. */
export interface Source extends SourceName {
  /** The name that it shares with its replicas. */
  readonly family: string;
  readonly isWanted: boolean;
  lines: number;
}

/** The lines of one file that name the same sources. */
export interface Origin {
  readonly number: number;
  /** Empty beyond the limits. */
  readonly file: string;
  readonly sources: readonly Source[];
  /** False if `--source` names none of its sources. */
  readonly isWanted: boolean;
  readonly below: Map<Source, Origin>;
  /** Those that a plan can send. */
  requests: number;
}

/** A field that divides the lines, with its sources from the busiest on. */
export interface Division {
  readonly field: string;
  readonly sources: readonly Source[];
}

/** A sorted request has two bytes for its origin. */
const limits = { fields: 100, names: 2_000, nameLength: 300, origins: 60_000, files: 10 };
/** A field of unknown meaning is a source only if so many values have nearly all of its lines, or half if it is quoted. */
const few = 20;
const maxListed = 10;

/** Collects the containers, machines and services that the lines of a log name. */
export class Sources {
  readonly origins: Origin[] = [];
  /** The names of `--source`. */
  readonly wanted: readonly string[];
  readonly #found = new Set<string>();
  /** Null stands for a value that is no name. */
  readonly #fields = new Map<string, { lines: number; readonly values: Map<string, Source | null> }>();
  #root: Origin;
  #files = 0;
  /** Takes the wanted lines that are beyond the limits. */
  readonly #otherWanted: Origin;

  constructor(wanted: readonly string[] = []) {
    this.wanted = wanted;
    this.#root = this.#addOrigin('', [], wanted.length === 0);
    this.#otherWanted = this.#addOrigin('', [], true);
  }

  /** Keeps the lines that follow apart from those of earlier files, as another server may have written them. */
  beginFile(name: string): void {
    const hasRoom = ++this.#files <= limits.files && this.origins.length < limits.origins / limits.files;
    this.#root = hasRoom ? this.#addOrigin(name, [], this.wanted.length === 0) : this.origins[0]!;
  }

  /** Returns whether `--source` has this name, or that of its family. */
  isWanted(source: SourceName): boolean {
    if (this.wanted.length === 0 || source.kind === 'quoted' || !isName(source.name)) return false;
    const names = [source.name, familyOf(source)].filter((name) => this.wanted.includes(name));
    for (const name of names) this.#found.add(detach(name));
    return names.length > 0;
  }

  /** Counts a line. */
  add(names: readonly SourceName[]): Origin {
    let origin = this.#root;
    let isWanted = false;
    for (const name of names) {
      const source = this.#sourceOf(name);
      isWanted ||= source === undefined ? this.isWanted(name) : source?.isWanted === true;
      if (!source) continue;
      source.lines++;
      origin = origin.below.get(source) ?? this.#addBelow(origin, source);
    }
    return isWanted && !origin.isWanted ? this.#otherWanted : origin;
  }

  get divisions(): readonly Division[] {
    return [...this.#fields].flatMap(([field, { lines, values }]) => {
      const sources = [...values.values()].filter((each) => each !== null).sort((a, b) => b.lines - a.lines);
      if (sources.length < 2 || sources[0]!.kind === 'port') return [];
      const share = sources[0]!.kind === 'quoted' ? 0.5 : 0.9;
      const areFew =
        sumBy(sources.slice(0, few), (each) => each.lines) >= share * lines && sources.length <= lines / 2 + 1;
      // A field of unknown meaning is called by its place, as in "field 2".
      return areFew || !field.includes('field ') ? { field, sources } : [];
    });
  }

  /** Throws PLAN_INVALID if no line has a name of `--source`. */
  checkWanted(): void {
    const missing = this.wanted.find((name) => !this.#found.has(name));
    if (missing === undefined) return;
    const names = this.divisions.flatMap(({ sources }) => sources.filter(isShown).map(({ name }) => name));
    const remedy = names.length > 0 ? `choose one of ${shortList(names, maxListed).join(', ')}` : 'remove --source';
    throw refuse(`no line has the source ${clip(missing)}; ${remedy}`);
  }

  /** Returns null for a value that is no name, and undefined beyond the limits. */
  #sourceOf(given: SourceName): Source | null | undefined {
    let field = this.#fields.get(given.field);
    if (field === undefined && this.#fields.size >= limits.fields) return undefined;
    if (field === undefined) this.#fields.set(detach(given.field), (field = { lines: 0, values: new Map() }));
    field.lines++;
    if (given.name.length > limits.nameLength) return null;
    const known = field.values.get(given.name);
    if (known !== undefined || field.values.size >= limits.names) return known;
    const own = { field: detach(given.field), name: detach(given.name), kind: given.kind };
    const isValid = own.kind === 'quoted' ? isQuotedName(own.name) : isName(own.name);
    const source = isValid ? { ...own, family: familyOf(own), isWanted: this.isWanted(own), lines: 0 } : null;
    field.values.set(own.name, source);
    return source;
  }

  #addBelow(origin: Origin, source: Source): Origin {
    if (this.origins.length >= limits.origins) return origin;
    const next = this.#addOrigin(origin.file, [...origin.sources, source], origin.isWanted || source.isWanted);
    origin.below.set(source, next);
    return next;
  }

  #addOrigin(file: string, sources: readonly Source[], isWanted: boolean): Origin {
    const origin = {
      number: this.origins.length,
      file,
      sources,
      isWanted,
      below: new Map<Source, Origin>(),
      requests: 0,
    };
    this.origins.push(origin);
    return origin;
  }
}

/** Stands for the host of the lines that name none, so that `--source` can choose them. */
export const noHost = 'unnamed';

/** A value of unknown meaning could be the name of a user or of a client. */
export const isShown = ({ kind }: SourceName): boolean => kind === 'writer' || kind === 'service' || kind === 'port';
