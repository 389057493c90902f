// Sends datagrams until one is answered, and prints the response. With a timeout of 0 it sends one and does not wait.
// Arguments: own port, address, port, timeout in milliseconds.
import { createSocket } from 'node:dgram';

const [ownPort, address, port, timeoutMs] = process.argv.slice(2);
const socket = createSocket({ type: address.includes(':') ? 'udp6' : 'udp4', reuseAddr: true });
const send = (done) => socket.send('x', Number(port), address, done);
socket.on('message', (message, sender) => {
  // As a connected socket would.
  if (sender.address !== address) {
    return;
  }
  console.log(message.toString());
  process.exit(0);
});
socket.bind(Number(ownPort), () => {
  send(() => setTimeout(() => process.exit(0), Number(timeoutMs)));
  if (Number(timeoutMs) > 0) {
    setInterval(() => send(), 100);
  }
});
