import type { Plan } from '../../plan/plan.ts';
import type { HttpClient, HttpPlatform } from '../http/client.ts';
import type { ExampleSource } from './request/example-source.ts';
import type { StepContext } from '../scenario/step-protocol.ts';
import type { CodeThread } from '../code/code-thread.ts';

/** A handshake, a message or a call, as `tutti try` shows it. Its secrets are not masked yet. */
export interface TranscriptEntry {
  readonly direction: 'sent' | 'received';
  readonly title: string;
  /** Lines such as `Accept: *`. */
  readonly headers?: readonly string[];
  readonly body?: string;
  /** The type of a server-sent event. */
  readonly eventType?: string;
  /** Present for a reply, a heartbeat or an early end, which belongs to no attempt at a step. */
  readonly isAutomatic?: true;
}

/** The open conversations of a generator, and the memory that their unread messages take together. */
interface Conversations {
  readonly open: Set<{ abandon(): void }>;
  readonly inboxTotals: { bytes: number; inboxes: number };
  /** Whether any step reads messages. */
  readonly keepsMessages: boolean;
}

/** What every protocol is created from. */
export interface ProtocolParts {
  readonly plan: Plan;
  readonly client: HttpClient;
  readonly platform: HttpPlatform;
  readonly conversations: Conversations;
  /** Only needed for a plan with code. */
  readonly code?: CodeThread | undefined;
  /** Null outside the load. */
  readonly examples: ExampleSource | null;
  /** Receives what a step sends and receives, before the step ends. Null except in `tutti try`. */
  readonly transcript: ((context: StepContext, entry: TranscriptEntry) => void) | null;
}
