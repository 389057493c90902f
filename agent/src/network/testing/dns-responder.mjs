// Answers each DNS query over UDP at port 53 with the same IPv4 address. Arguments: that address, listen address.
import { createSocket } from 'node:dgram';

const address = process.argv[2].split('.').map(Number);
const server = createSocket('udp4');
server.on('message', (query, client) => {
  const question = query.subarray(12, query.indexOf(0, 12) + 5);
  const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]);
  // Compressed name, type A, class IN, TTL 60, four bytes of data.
  const answer = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, ...address]);
  server.send(Buffer.concat([header, question, answer]), client.port, client.address);
});
server.bind(53, process.argv[3] ?? '0.0.0.0');
