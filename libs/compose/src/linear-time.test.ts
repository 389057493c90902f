import { expect, test } from 'vitest';

import { parseStack } from './parse-stack.ts';

/**
 * A deployer could stall a manager with a file that is slow to parse. An input six times as large should take about six
 * times as long; a quadratic algorithm would take 36 times as long.
 */
const SCALE = 6;
const RATIO_MAX = 18;

const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');
const names = (count: number, name: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => name(index)).join(', ');

const WEB = 'services:\n  web:\n    image: nginx\n';

/** Inputs that grow with `count`, up to the limits of a stack. */
const TEXTS: Readonly<Record<string, readonly [count: number, text: (count: number) => string]>> = {
  'unknown keys': [2000, (count) => `${WEB}${lines(count, (index) => `    key${String(index)}: 1`)}`],
  variables: [
    1500,
    (count) =>
      `${WEB}    environment:\n${lines(count, (index) => `      A${String(index)}: \${B${String(index)}-x}`)}`,
  ],
  'services that depend on others': [
    150,
    (count) =>
      `services:\n${lines(count, (index) => {
        const others = names(Math.min(index, 40), (back) => `s${String(index - back - 1)}`);
        return `  s${String(index)}: {image: a, depends_on: [${others}]}`;
      })}`,
  ],
  'services with links': [
    150,
    (count) =>
      `services:\n  first: {image: a, links: [${names(count * 20, (index) => `s1:x${String(index)}`)}]}\n${lines(
        count,
        (index) => `  s${String(index)}: {image: a, networks: [front]}`,
      )}networks: {front: {}}\n`,
  ],
  'volumes, networks and configs': [
    55,
    (count) =>
      `services:\n${lines(count, (index) => {
        const suffix = String(index);
        return `  s${suffix}: {image: a, volumes: ["v${suffix}:/v"], networks: [n${suffix}], configs: [c${suffix}]}`;
      })}volumes:\n${lines(count, (index) => `  v${String(index)}:`)}networks:\n${lines(
        count,
        (index) => `  n${String(index)}:`,
      )}configs:\n${lines(count, (index) => `  c${String(index)}: {content: a}`)}`,
  ],
  aliases: [1500, (count) => `x-a: &a {b: 1}\n${WEB}    labels:\n      <<: [${names(count, () => '*a')}]\n`],
};

/** Measures the CPU time of this thread, so that other load on the machine has no effect. */
function cpuTime(text: string): number {
  const times = [1, 2].map(() => {
    const before = process.threadCpuUsage();
    parseStack({ name: 'shop', text });
    const { user, system } = process.threadCpuUsage(before);
    return user + system;
  });
  return Math.min(...times);
}

test.each(Object.entries(TEXTS))(
  'parses many %s in linear time',
  (_name, [count, text]) => {
    const small = text(count);
    // Warms up the JIT compiler.
    parseStack({ name: 'shop', text: small });
    expect(cpuTime(text(count * SCALE)) / cpuTime(small)).toBeLessThan(RATIO_MAX);
  },
  60_000,
);
