// TCP server for pause-client.mjs. The first message selects a scenario. Arguments: port, name, pause in milliseconds.
import { createServer } from 'node:net';

const [port, name, pauseMs] = process.argv.slice(2);
const afterPause = (action) => setTimeout(action, Number(pauseMs));
/** What clients sent after this server had closed its side. */
const received = new Set();
const scenarios = {
  name: (socket) => socket.end(name),
  large: (socket) => socket.end(Buffer.alloc(500_000, 'x')),
  'server-resets': (socket) => socket.resetAndDestroy(),
  'server-resumes': (socket) => afterPause(() => socket.end('ok')),
  'client-resumes': (socket) => socket.once('data', () => socket.end('ok')),
  'client-half-closes': (socket) => socket.on('end', () => afterPause(() => socket.end('ok'))),
  'server-half-closes': (socket) => socket.end().on('data', (token) => received.add(String(token))),
  confirm: (socket, token) => {
    const timer = setInterval(() => received.has(token) && socket.end('ok'), 20);
    socket.on('close', () => clearInterval(timer));
  },
};

/** Confirms the request with one byte, and echoes that many bytes. */
function echo(socket, bytes, onDone) {
  let left = bytes;
  socket.write('>');
  socket.on('data', function onData(data) {
    left -= data.length;
    socket.write(data);
    if (left === 0) {
      socket.off('data', onData);
      onDone();
    }
  });
}

createServer({ allowHalfOpen: true }, (socket) => {
  socket.on('error', () => socket.destroy());
  const start = (data) => {
    const [scenario, token] = String(data).trim().split(' ');
    if (scenario === 'bulk') {
      echo(socket, Number(token), () => socket.once('data', start));
    } else {
      scenarios[scenario](socket, token);
    }
  };
  socket.once('data', start);
}).listen(Number(port));
