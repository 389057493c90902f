import { createSocket } from 'node:dgram';
import { createServer } from 'node:http';
import { createServer as createTcpServer, type Socket } from 'node:net';

/** Runs in each task: HTTP on 8080, TCP echo on 8081 and UDP echo on 8082. Shuts down gracefully on SIGTERM. */
const http = createServer((_request, response) => {
  response.end('ok');
});
http.keepAliveTimeout = 60_000;
http.listen(8080);

const connections = new Set<Socket>();
const tcp = createTcpServer((socket) => {
  connections.add(socket);
  socket.on('close', () => connections.delete(socket));
  socket.on('error', () => undefined);
  socket.pipe(socket);
});
tcp.listen(8081);

const udp = createSocket('udp4');
udp.on('message', (message, { port, address }) => {
  udp.send(message, port, address);
});
udp.bind(8082);

process.on('SIGTERM', () => {
  http.close();
  tcp.close();
  connections.forEach((socket) => socket.end());
  setTimeout(() => process.exit(), 1_000);
});
