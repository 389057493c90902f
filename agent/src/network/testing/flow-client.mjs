// Sends from one socket for some time, and prints who answered, in order and without repetitions, and how it ended.
// Each datagram is as long as a short question of DNS. Arguments: protocol, address, port, milliseconds, own port (0: any).
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';

const [protocol, address, port, durationMs, ownPort] = process.argv.slice(2);
const heard = [];
const hear = (data) => {
  const name = data.toString().trim().split('\n').at(-1);
  if (heard.at(-1) !== name) {
    heard.push(name);
  }
};
const finish = (end) => {
  console.log([...heard, end].join(' '));
  process.exit(0);
};
const socket =
  protocol === 'udp'
    ? createSocket({ type: 'udp4', reuseAddr: true })
    : connect({ host: address, port: Number(port), noDelay: true, localPort: Number(ownPort) });
socket.on('error', ({ code }) => finish(code));
if (protocol === 'udp') {
  socket.on('message', hear);
  socket.bind(Number(ownPort), () => socket.connect(Number(port), address));
} else {
  socket.on('data', hear);
}
const send = () => (protocol === 'udp' ? socket.send('x'.repeat(24)) : socket.write('x\n'));
socket.on('connect', () => setInterval(send, 50));
setTimeout(() => finish('time'), Number(durationMs));
