// Runs scenarios of pause-server.mjs concurrently against several targets, and prints "<target> <scenario> <response>" for each.
// Arguments: pause in milliseconds, comma-separated scenarios, targets as address/port.
// With BULK_MB, each connection first sends that much data and verifies its echo.
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const [pauseMs, names, ...targets] = process.argv.slice(2);
const pause = () => sleep(Number(pauseMs));

const BLOCK = randomBytes(1024 * 1024);

function dial(target) {
  const [host, port] = target.split('/');
  return connect({ host, port: Number(port), allowHalfOpen: true });
}

async function transferBulk(socket, blocks) {
  socket.write(`bulk ${blocks * BLOCK.length}`);
  await once(socket, 'data');
  for (let done = 0; done < blocks; done += 1) {
    const chunks = [];
    socket.write(BLOCK);
    await new Promise((resolve) => {
      let left = BLOCK.length;
      socket.on('data', function onData(data) {
        chunks.push(data);
        left -= data.length;
        if (left === 0) {
          socket.off('data', onData);
          resolve();
        }
      });
    });
    if (!Buffer.concat(chunks).equals(BLOCK)) {
      throw new Error('the echo differs from the data');
    }
  }
}

function open(socket, message) {
  const response = new Promise((resolve) => {
    let text = '';
    socket.on('data', (data) => (text += data));
    socket.on('end', () => resolve(text));
    socket.on('error', ({ code }) => resolve(code));
    socket.setTimeout(Number(pauseMs) + 10_000, () => resolve('timeout'));
  });
  const sent = new Promise((resolve) => socket.write(message, resolve));
  return { response, sent };
}

async function run(target, scenario) {
  const socket = dial(target);
  if (process.env.BULK_MB !== undefined) {
    await transferBulk(socket, Number(process.env.BULK_MB));
  }
  const { response, sent } = open(socket, scenario);
  await sent;
  if (scenario === 'client-half-closes') {
    // Behind unacknowledged data, a FIN is soon sent again, which conntrack takes for that of the server.
    await sleep(100);
    socket.end();
  } else if (scenario === 'client-resumes') {
    await pause();
    socket.write('more');
  } else if (scenario === 'server-half-closes') {
    const token = randomUUID();
    await response;
    await pause();
    socket.end(token);
    return open(dial(target), `confirm ${token}`).response;
  }
  return scenario === 'large' ? (await response).length : response;
}

const lines = targets.flatMap((target) =>
  names.split(',').map(async (scenario) => `${target} ${scenario} ${await run(target, scenario)}`),
);
console.log((await Promise.all(lines)).join('\n'));
process.exit(0);
