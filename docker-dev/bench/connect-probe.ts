import { connect } from 'node:net';

/**
 * Arguments: a port and addresses. Connects to the addresses in turn, and prints `started`. When its input has ended and
 * connections succeed again, it prints the Unix time in milliseconds at which the last lost connection began, or 0.
 */
const [port = '', ...addresses] = process.argv.slice(2);
const INTERVAL_MS = 10;
/** Before the first retransmission, which could reach another task. */
const TIMEOUT_MS = 900;
const QUIET_MS = 3_000;

let count = 0;
let lastLostMs = 0;
setInterval(() => {
  const startedMs = Date.now();
  count += 1;
  const socket = connect({
    host: addresses[count % addresses.length],
    port: Number(port),
    timeout: TIMEOUT_MS,
  });
  socket.on('connect', () => socket.destroy());
  socket.on('timeout', () => socket.destroy(new Error('timed out')));
  socket.on('error', ({ code }: NodeJS.ErrnoException) => {
    // A new task refuses connections until it listens. A host without power refuses nothing.
    if (code !== 'ECONNREFUSED') {
      lastLostMs = Math.max(lastLostMs, startedMs);
    }
  });
  if (process.stdin.readableEnded && startedMs - lastLostMs > QUIET_MS) {
    console.log(String(lastLostMs));
    process.exit();
  }
}, INTERVAL_MS);
process.stdin.resume();
console.log('started');
