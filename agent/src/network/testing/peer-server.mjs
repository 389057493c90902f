// Replies to each TCP connection and UDP datagram with its name and the client's address.
// Arguments: port, name, listen address.
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

const [port, name, host] = process.argv.slice(2);
createServer((socket) => {
  socket.on('error', () => socket.destroy());
  socket.resume().end(`${name} ${socket.remoteAddress}\n`);
}).listen(Number(port), host);
const udp = createSocket(host.includes(':') ? 'udp6' : 'udp4');
udp.on('message', (_, { port: from, address }) => udp.send(`${name} ${address}`, from, address));
udp.bind(Number(port), host);
