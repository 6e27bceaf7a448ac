import { type Answer, AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';

/** A DNS server on loopback that answers from the records that a test gives it. */
export class NameServer {
  records: Answer[] = [];
  /** Answers every query with SERVFAIL. */
  isFailing = false;
  readonly #socket = createSocket('udp4');

  /** Resolves with its ip:port. */
  async start(): Promise<string> {
    this.#socket.on('message', (message, from) => {
      const { id = 0, questions = [] } = decode(message);
      const named = this.records.filter(({ name }) => name === questions[0]!.name);
      const answers = this.isFailing ? [] : named.filter(({ type }) => type === questions[0]!.type);
      const code = this.isFailing ? 2 : named.length === 0 ? 3 : 0;
      const answer = encode({ type: 'response', id, flags: AUTHORITATIVE_ANSWER | code, questions, answers });
      this.#socket.send(answer, from.port, from.address);
    });
    this.#socket.bind(0, '127.0.0.1');
    await once(this.#socket, 'listening');
    return `127.0.0.1:${this.#socket.address().port}`;
  }

  stop(): void {
    this.#socket.close();
  }
}
