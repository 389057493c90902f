// Answers each line over TCP, on connections that stay, and each datagram over UDP (IPv4 and IPv6), with its own name. Arguments: port, name.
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
