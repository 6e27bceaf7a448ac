import type * as eventsourceParser from 'eventsource-parser';
import { requirePackage } from '../../../../lib/process/require-package.ts';
import type { RequestStep } from '../../../plan/steps.ts';

/** Longer events fail their step, so that a line without an end cannot fill the memory. */
export const maxEventLength = 10 * 1024 * 1024;

export interface EventListener {
  onEvent(data: string, type?: string, id?: string): void;
  /** Called for an event of more than `maxEventLength` characters. Write nothing more to the parser then. */
  onTooLong(): void;
}

/** Splits a text into events. The text may be cut anywhere. */
export interface EventParser {
  write(text: string): void;
  end(): void;
}

export type CreateParser = (listener: EventListener) => EventParser;

/** Loads what the format needs, so call it before the run. */
export function parserFor(format: NonNullable<RequestStep['stream']>): CreateParser {
  if (format === 'lines') return lineParser;
  const library = requirePackage('eventsource-parser') as typeof eventsourceParser;
  return (listener) => serverSentEventParser(library, listener);
}

/** As in browsers, comments are not events, and an event that lacks its blank line at the end is dropped. */
function serverSentEventParser({ createParser }: typeof eventsourceParser, listener: EventListener): EventParser {
  const parser = createParser({
    maxBufferSize: maxEventLength,
    onEvent: ({ data, event, id }) => listener.onEvent(data, event, id),
    onError({ type }) {
      if (type === 'max-buffer-size-exceeded') listener.onTooLong();
    },
  });
  let endedWithReturn = false;
  return {
    write(text) {
      // The library would hold back an event that ends in a carriage return until it knows whether a line feed follows.
      const rest = endedWithReturn && text.startsWith('\n') ? text.slice(1) : text;
      endedWithReturn = text.endsWith('\r');
      parser.feed(endedWithReturn ? `${rest}\n` : rest);
    },
    end: () => undefined,
  };
}

/** Each line that is not blank is an event, including a last line without a line break. */
function lineParser(listener: EventListener): EventParser {
  let partial = '';
  const emit = (line: string): void => {
    if (line.trim() !== '') listener.onEvent(line.endsWith('\r') ? line.slice(0, -1) : line);
  };
  return {
    write(text) {
      let start = 0;
      for (let end = text.indexOf('\n'); end !== -1; end = text.indexOf('\n', start)) {
        emit(partial + text.slice(start, end));
        partial = '';
        start = end + 1;
      }
      partial += text.slice(start);
      if (partial.length > maxEventLength) listener.onTooLong();
    },
    end: () => emit(partial),
  };
}
