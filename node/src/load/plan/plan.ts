import type { ExpectedStatus } from './statuses.ts';
import type { Threshold } from './thresholds.ts';

/**
 * A parsed and validated test configuration, with defaults filled in and durations in milliseconds. It is plain data,
 * because it crosses process boundaries by structured clone. Templates such as `${name}` are still text.
 */
export interface Plan {
  readonly version: string;
  readonly metadata: PlanMetadata;
  readonly baseUrl: string;
  /** The maximum time for one request, from connecting to the last byte of the response. */
  readonly timeoutMs: number;
  readonly durationMs: number;
  /**
   * For `concurrent`, the virtual users of the whole cluster. For `rps`, the maximum number of iterations in flight in
   * the whole cluster; if null, the rate determines it.
   */
  readonly workers: number | null;
  readonly skipTlsVerify: boolean;
  /** Sent with every request. Values are templates. A header of the step with the same name takes precedence. */
  readonly headers: readonly NameValue[];
  /** Requests to this host connect to this address, without a name lookup. */
  readonly resolve: { readonly host: string; readonly address: string; readonly port: number } | null;
  readonly pool: { readonly maxIdlePerHost: number; readonly idleTimeoutMs: number };
  /** Absent if all users share the connections. */
  readonly connections?: 'perUser' | 'perRequest';
  readonly load: Load;
  /** Requests to baseUrl from the end of the run to the next plan. Absent if there are none. */
  readonly standby?: {
    readonly ratePerSecond: number;
    /** The maximum number of requests in flight. */
    readonly workers: number;
  };
  readonly scenarios: readonly Scenario[];
  /** The test data of the scenarios. Absent if there are none. */
  readonly tables?: readonly DataTable[];
  /** The files that requests send. Absent if there are none. */
  readonly files?: readonly BodyFile[];
  /** The files that are too large to travel with the plan. Absent if there are none. */
  readonly largeFiles?: readonly LargeFile[];
  /** Absent if there are none. */
  readonly thresholds?: readonly Threshold[];
}

/** A file that each node reads itself. */
export interface LargeFile {
  /** As the plan calls it. */
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
  /** Its path on this machine. Only plans that are handed to generators have it, never those in the log. */
  readonly location?: string;
}

/** How a data file is read. */
export interface DataFormat {
  readonly format: 'csv' | 'json';
  /** Null for UTF-8 or UTF-16. */
  readonly encoding: string | null;
}

/** A file that requests send as it is. */
export interface BodyFile {
  /** The last part of its path. */
  readonly name: string;
  /** Compressed (lib/packed.ts). */
  readonly content: string;
  /** Present if `content` is empty because the file is large: its position in `largeFiles`. */
  readonly large?: number;
}

/** Test data, as the leader read them from a file or from the plan. */
export interface DataTable {
  /** For messages: the path of the file, as the plan calls it. */
  readonly name: string;
  /** The names of the variables. */
  readonly columns: readonly string[];
  readonly rowCount: number;
  /** The rows, packed (files/table.ts). */
  readonly rows: string;
  /** Present if `rows` is empty because the file is large. `file` is its position in `largeFiles`. */
  readonly large?: DataFormat & { readonly file: number };
}

export interface PlanMetadata {
  readonly name: string | null;
  readonly description: string | null;
  readonly author: string | null;
  readonly tags: readonly string[];
  readonly tenant: string | null;
  readonly runId: string | null;
}

/** Rates are in iterations per second, across the cluster. */
export type Load =
  | {
      readonly model: 'concurrent';
      /** The number of virtual users, if it changes. `workers` is then the highest. */
      readonly curve?: LoadCurve;
    }
  | {
      readonly model: 'rps';
      /** With a curve, its highest rate. */
      readonly ratePerSecond: number;
      readonly curve?: LoadCurve;
      /** All changes of the rate during the run, oldest first. The text of a plan never contains any. */
      readonly changes?: readonly RateChange[];
    };

/**
 * A rate or a number of users that changes with the run time. It follows straight lines from point to point, and keeps
 * the value of the last point after it.
 */
export interface LoadCurve {
  /** What the plan calls it. */
  readonly model: 'ramp' | 'dailytraffic' | 'stages';
  /** In order of time, from 0 on. Two points at the same time are a jump. */
  readonly points: readonly CurvePoint[];
  /** Present if the curve starts again at the time of its last point. */
  readonly repeats?: true;
}

export interface CurvePoint {
  readonly atMs: number;
  readonly value: number;
  /** The area under the curve up to this point: iterations, or seconds that users spend. */
  readonly total: number;
}

export interface RateChange {
  /** The run time from which the new rate applies. */
  readonly fromMs: number;
  readonly ratePerSecond: number;
  /** Applies to the run time, not to the time since the change. */
  readonly curve?: LoadCurve;
  /** The number of the first arrival at or after `fromMs`. */
  readonly firstIndex: number;
  /**
   * The number of arrivals that the earlier rates produce by `fromMs`, including a fraction of the next one. At most
   * `firstIndex`.
   */
  readonly base: number;
}

export interface NameValue {
  readonly name: string;
  readonly value: string;
}

export interface Scenario {
  readonly name: string;
  readonly weight: number;
  readonly steps: readonly Step[];
  /** Gives each iteration a row of a table, by its position in `tables`. Absent if the scenario has no data. */
  readonly data?: { readonly table: number; readonly strategy: DataStrategy };
}

export type DataStrategy = 'sequential' | 'cycle' | 'random' | 'unique';

export interface Step {
  /** Absent for a request, because older nodes refuse fields that they do not know. */
  readonly kind?: 'request';
  readonly name: string;
  readonly method: Method;
  /** A template. Either relative to baseUrl or a complete http(s) URL. */
  readonly path: string;
  /** Values are templates, percent-encoded after substitution. */
  readonly queryParams: readonly NameValue[];
  /** Values are templates. */
  readonly headers: readonly NameValue[];
  /** A template. */
  readonly body: string | null;
  /** The size of a body of random letters and digits, new for each request. Never combined with `body`. */
  readonly bodyBytes: number | null;
  /** A body of another kind. Never combined with the two above, and omitted if there is none. */
  readonly content?: RequestContent;
  readonly extract: readonly Extraction[];
  readonly assertions: readonly Assertion[];
  /** The pause after the step succeeds, uniformly distributed in [minMs, maxMs]. */
  readonly thinkTime: { readonly minMs: number; readonly maxMs: number } | null;
  /** Absent if redirects are followed. */
  readonly followRedirects?: false;
  /** How long a user reuses the result of the step instead of sending it again. Absent if it is always sent. */
  readonly cacheMs?: number;
}

export type RequestContent =
  /** JSON. Its texts are templates, and `${name}` can also stand in place of a value, without quotes. */
  | { readonly type: 'json'; readonly text: string }
  /** A URL-encoded form. Names and values are templates. */
  | { readonly type: 'form'; readonly fields: readonly NameValue[] }
  | { readonly type: 'multipart'; readonly parts: readonly Part[] }
  /** The position of the file in `files` of the plan. */
  | { readonly type: 'file'; readonly file: number };

/** A part of a multipart form. All texts but the content type are templates. */
export interface Part extends NameValue {
  /** Makes the part a file. */
  readonly filename?: string;
  readonly contentType?: string;
  /** Sends this file instead of `value`: its position in `files` of the plan. */
  readonly file?: number;
}

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'HEAD' | 'OPTIONS';

/** Takes a value from a response and sets the variable `name`. The expressions may contain variables themselves. */
export type Extraction =
  /** A JSONPath (RFC 9535) that must match exactly one node. */
  | { readonly type: 'jsonPath'; readonly name: string; readonly jsonPath: string }
  /** The first match in the body: its first group, or all of it if there are no groups. */
  | { readonly type: 'regex'; readonly name: string; readonly regex: string }
  /** An attribute, or else the text, of the first element that matches. */
  | { readonly type: 'css'; readonly name: string; readonly css: string; readonly attribute: string | null }
  | { readonly type: 'header'; readonly name: string; readonly header: string }
  | { readonly type: 'cookie'; readonly name: string; readonly cookie: string };

export type Assertion =
  | { readonly type: 'statusCode'; readonly expected: ExpectedStatus }
  | { readonly type: 'responseTime'; readonly maxMs: number }
  /** `expected` is a template; null only requires the path to exist. */
  | { readonly type: 'jsonPath'; readonly path: string; readonly expected: string | null }
  /** `text` is a template. */
  | { readonly type: 'bodyContains'; readonly text: string }
  /** `regex` may contain variables (regex-template.ts). */
  | { readonly type: 'bodyMatches'; readonly regex: string }
  /** `expected` is a template. Without it, the header only has to exist. */
  | { readonly type: 'headerExists'; readonly header: string; readonly expected?: string };

/** A problem in a plan: its position, its cause and the remedy. Lines and columns start at 1. */
export interface PlanProblem {
  readonly line: number;
  readonly column: number;
  /** The path of the field, as in `scenarios[0].steps[1].request.method`. Empty for the document itself. */
  readonly field: string;
  readonly message: string;
}

export type PlanParseResult =
  | { readonly ok: true; readonly plan: Plan }
  | { readonly ok: false; readonly problems: readonly PlanProblem[] };
