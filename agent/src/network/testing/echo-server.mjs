// Sends its name and the client's address on each connection, then closes it. Arguments: port, name.
import { createServer } from 'node:net';

const [port, name] = process.argv.slice(2);
createServer((socket) => {
  socket.on('error', () => socket.destroy());
  socket.end(`${name} ${socket.remoteAddress}\n`);
}).listen(Number(port), '0.0.0.0');
