// Sends UDP datagrams at a steady rate to line-server.mjs until SIGTERM. Then prints how many it sent, how many got
// no reply, and the longest time between two replies. Arguments: address, port, datagrams per second.
import { createSocket } from 'node:dgram';

const [address, port, rate] = process.argv.slice(2);
const socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 20 });
const startMs = performance.now();
let [sent, received] = [0, 0];
let longestSilenceMs = 0;
let repliedAtMs = startMs;
socket.on('message', () => {
  received += 1;
  longestSilenceMs = Math.max(longestSilenceMs, performance.now() - repliedAtMs);
  repliedAtMs = performance.now();
});
const timer = setInterval(
  () => {
    for (; sent < ((performance.now() - startMs) * Number(rate)) / 1000; sent += 1) {
      socket.send('confidential', Number(port), address);
    }
  },
  Math.max(1, 1000 / Number(rate)),
);
process.on('SIGTERM', () => {
  clearInterval(timer);
  // Replies that are still queued are not lost.
  const silence = setTimeout(() => {
    console.log(JSON.stringify({ sent, lost: sent - received, longestSilenceMs }));
    socket.close();
  }, 300);
  socket.on('message', () => silence.refresh());
});
