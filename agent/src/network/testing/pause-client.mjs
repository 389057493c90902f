// Runs scenarios of pause-server.mjs concurrently against several targets, and prints "<target> <scenario> <response>" for each.
// Arguments: pause in milliseconds, comma-separated scenarios, targets as address/port.
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const [pauseMs, names, ...targets] = process.argv.slice(2);
const pause = () => sleep(Number(pauseMs));

function open(target, message) {
  const [host, port] = target.split('/');
  const socket = connect({ host, port: Number(port), allowHalfOpen: true });
  const response = new Promise((resolve) => {
    let text = '';
    socket.on('data', (data) => (text += data));
    socket.on('end', () => resolve(text));
    socket.on('error', ({ code }) => resolve(code));
    socket.setTimeout(Number(pauseMs) + 10_000, () => resolve('timeout'));
  });
  const sent = new Promise((resolve) => socket.write(message, resolve));
  return { socket, response, sent };
}

async function run(target, scenario) {
  const { socket, response, sent } = open(target, scenario);
  await sent;
  if (scenario === 'client-half-closes') {
    socket.end();
  } else if (scenario === 'client-resumes') {
    await pause();
    socket.write('more');
  } else if (scenario === 'server-half-closes') {
    const token = randomUUID();
    await response;
    await pause();
    socket.end(token);
    return open(target, `confirm ${token}`).response;
  }
  return scenario === 'large' ? (await response).length : response;
}

const lines = targets.flatMap((target) =>
  names.split(',').map(async (scenario) => `${target} ${scenario} ${await run(target, scenario)}`),
);
console.log((await Promise.all(lines)).join('\n'));
process.exit(0);
