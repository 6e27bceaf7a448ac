// One of three members with the store of examples/key-value, for test/bench/etcd.ts:
//   member.ts ID NODES DATA TRANSPORT PORT
// Prints a line when it becomes the leader. Clients send their proposals to the leader over the members' own kind of
// connection (lane.ts).
import { openMember } from 'tutti/consensus';
import { KeyValueStore } from '../../../examples/key-value/store.ts';
import { decodeProposals, encodeIds } from './frames.ts';
import { listen } from './lane.ts';
import type { Lane, OnMessage } from './lane.ts';

const [id, nodes, dataDirectory, transport, port] = process.argv.slice(2) as [string, string, string, string, string];
const stateMachine = new KeyValueStore();
const member = await openMember({
  id,
  nodes,
  dataDirectory,
  stateMachine,
  transport: transport === 'tcp' ? 'tcp' : 'grpc',
});
member.subscribe((event) => {
  if (event.kind === 'leadershipGained') console.log('leads');
});

/** Answers proposals when they are applied. Those applied in the same turn of the event loop share a message. */
function serve(lane: Lane): OnMessage {
  let applied: number[] = [];
  const answer = (id: number): void => {
    // Runs after everything that is applied in this turn.
    if (applied.length === 0) {
      process.nextTick(() => {
        lane.send(encodeIds(applied));
        applied = [];
      });
    }
    applied.push(id);
  };
  return (message) => {
    for (const { id: number, command } of decodeProposals(message)) {
      member.propose(command).then(
        () => answer(number),
        (error: unknown) => {
          // A refused proposal would distort the figures.
          console.error(`a proposal failed: ${String(error)}`);
          process.exit(1);
        },
      );
    }
  };
}

await listen(transport, Number(port), serve);
console.log('listens');
