// The server for examples/socket-io.yaml. It acknowledges an order at once, and reports later that it has been shipped.
import { Server } from 'socket.io';
import { count, countedServer } from './counted-server.mjs';

const { HEARTBEAT_MS, PATIENCE_MS } = process.env;
const kinds = { 0: 'open', 2: 'ping', 3: 'pong', 40: 'connect', 42: 'event', 43: 'ack' };

const server = countedServer((text) => kinds[/^4?\d/.exec(text)?.[0]] ?? 'unknown');
const io = new Server(server, {
  ...(HEARTBEAT_MS && { pingInterval: Number(HEARTBEAT_MS) }),
  ...(PATIENCE_MS && { pingTimeout: Number(PATIENCE_MS) }),
});

let orders = 0;
io.engine.on('connection', (client) => client.on('close', (reason) => reason === 'ping timeout' && count('drops')));
io.on('connection', (socket) => {
  socket.on('order', ({ product }, acknowledge) => {
    const id = ++orders;
    acknowledge({ id });
    setTimeout(() => socket.emit('shipped', { id, product }), 50);
  });
});
