// Replies with its name to each line on a persistent TCP connection and to each UDP datagram (IPv4 and IPv6).
// Arguments: port, name.
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

const [port, name] = process.argv.slice(2);
createServer((socket) => {
  socket.on('error', () => socket.destroy());
  socket.on('data', () => socket.write(`${name}\n`));
}).listen(Number(port), '0.0.0.0');
const udp = createSocket({ type: 'udp6', reuseAddr: true });
udp.on('message', (_, { port: from, address }) => udp.send(name, from, address));
udp.bind(Number(port));
