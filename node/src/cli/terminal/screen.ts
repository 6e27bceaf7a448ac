import { subscribe, unsubscribe } from 'node:diagnostics_channel';

/** The room for a view, in columns and rows. */
export interface Size {
  readonly width: number;
  readonly height: number;
}

/** Pino publishes on this channel before it writes a log line. It writes to the file descriptor, not to the stream. */
const logChannel = 'tracing:pino_asJson:end';
/** One row for the cursor, and two in which the latest messages stay visible. */
const reservedRows = 3;

/** These codes make the terminal show a frame all at once, hide the cursor, and clip rows instead of wrapping them. */
const beginFrame = '\x1b[?2026h\x1b[?25l\x1b[?7l';
const endFrame = '\x1b[?7h\x1b[?25h\x1b[?2026l';
const eraseRestOfRow = '\x1b[K';
/** Erases from the second column, because tmux saves the screen to its history if it is erased from the top left. */
const eraseView = `\r${eraseRestOfRow}\x1b[C\x1b[J\r`;

/**
 * Draws a view in place, below the terminal's earlier output. Between frames, the cursor rests visibly on an empty row
 * above the view. That way, a resize or a key press cannot shift the start of the view, and the terminal stays in its
 * normal state even if the process is killed.
 */
export class Screen {
  readonly #stream: NodeJS.WriteStream;
  readonly #render: (size: Size) => readonly string[];
  /** Null while the terminal shows no view. */
  #frame: string | null = null;
  #isOpen = false;

  /** `render` returns rows that fit into the size. */
  constructor(stream: NodeJS.WriteStream, render: (size: Size) => readonly string[]) {
    this.#stream = stream;
    this.#render = render;
  }

  /** Draws the view, and keeps it intact through resizes and log lines until `close` is called. */
  draw(): void {
    if (!this.#isOpen) this.#open();
    // Some terminals wrap as soon as the last column is written.
    const width = (this.#stream.columns || 80) - 1;
    const rows = this.#render({ width, height: Math.max(1, (this.#stream.rows || 24) - reservedRows) });
    // Each row overwrites the old one. Erasing the view first would flicker.
    const body = ['', ...rows].map((row) => row + eraseRestOfRow).join('\r\n');
    const frame = `${beginFrame}\r${body}\x1b[J\x1b[${rows.length}A\r${endFrame}`;
    if (frame !== this.#frame) this.#stream.write(frame);
    this.#frame = frame;
  }

  /** Prints a permanent line above the view. */
  print(line: string): void {
    this.#erase();
    this.#stream.write(`${line}\n`);
    this.#redraw();
  }

  /** Erases the view. */
  close(): void {
    this.#erase();
    this.#isOpen = false;
    this.#stream.off('resize', this.#redraw);
    process.off('exit', this.#erase).off('SIGTSTP', this.#suspend);
    unsubscribe(logChannel, this.#makeRoom);
  }

  #open(): void {
    this.#isOpen = true;
    this.#stream.on('resize', this.#redraw);
    process.on('exit', this.#erase).once('SIGTSTP', this.#suspend);
    subscribe(logChannel, this.#makeRoom);
  }

  readonly #erase = (): void => {
    if (this.#frame !== null) this.#stream.write(eraseView);
    this.#frame = null;
  };

  readonly #redraw = (): void => {
    if (!this.#isOpen) return;
    if (this.#frame !== null) this.#frame = '';
    this.draw();
  };

  readonly #makeRoom = (): void => {
    if (this.#frame === null) return;
    this.#erase();
    setImmediate(this.#redraw);
  };

  /** Erases the view on Ctrl-Z, so that the shell gets a clean screen. The next frame opens the view again. */
  readonly #suspend = (): void => {
    this.close();
    process.kill(process.pid, 'SIGTSTP');
  };
}
