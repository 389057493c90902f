// Sends a message every 50 ms from one socket, then prints who replied, in order and without repetitions, and how it ended.
// Each datagram is as long as a short DNS query. Arguments: protocol, address, port, milliseconds, own port (0: any), and
// optionally a directory. The client creates a file there for each server that replies, and stops when `stop` appears.
import { createSocket } from 'node:dgram';
import { existsSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';

const [protocol, address, port, durationMs, ownPort, control] = process.argv.slice(2);
const INTERVAL_MS = 50;
const responders = [];
const onReply = (data) => {
  const name = data.toString().trim().split('\n').at(-1);
  if (responders.at(-1) !== name) {
    responders.push(name);
    if (control !== undefined) {
      writeFileSync(`${control}/${name}`, '');
    }
  }
};
const finish = (end) => {
  console.log([...responders, end].join(' '));
  process.exit(0);
};
const socket =
  protocol === 'udp'
    ? createSocket({ type: 'udp4', reuseAddr: true })
    : connect({ host: address, port: Number(port), noDelay: true, localPort: Number(ownPort) });
socket.on('error', ({ code }) => finish(code));
if (protocol === 'udp') {
  socket.on('message', onReply);
  socket.bind(Number(ownPort), () => socket.connect(Number(port), address));
} else {
  socket.on('data', onReply);
}
const send = () => (protocol === 'udp' ? socket.send('x'.repeat(24)) : socket.write('x\n'));
// Counted in messages, so that a busy machine sends as many as an idle one.
let left = Number(durationMs) / INTERVAL_MS;
const isStopped = () => control !== undefined && existsSync(`${control}/stop`);
socket.on('connect', () =>
  setInterval(() => (left-- > 0 && !isStopped() ? send() : finish('time')), INTERVAL_MS),
);
// For a connection that is never established.
setTimeout(() => finish('time'), Number(durationMs) + 30_000);
