import { present } from '@skep/kernel';
import { EMPTY_IMAGE_CONFIG } from '@skep/oci';
import { expect, test } from 'vitest';

import { parseDockerfile } from '../parse-dockerfile.ts';
import { analyze } from './analysis.ts';
import { outlineOf } from './outline.ts';

test.each([
  ['ARG A=1 UNUSED=2\nFROM a:$A', 'A=1'],
  ['ARG A=1\nARG B=$A C=$B\nFROM a:$C', 'A=1 B=1 C=1'],
  ['ARG A=1\nARG B=$A\nFROM a\nARG B', 'A=1 B=1'],
  ['ARG A=1\nFROM a\nARG A=2 TARGETARCH B', 'A=2 B='],
  ['ARG A=1\nFROM a:$A\nARG B\nFROM a', ''],
])('the outline of %j has the arguments %j', async (text, expected) => {
  const hostPlatform = { os: 'linux', architecture: 'amd64' };
  const analysis = await analyze(parseDockerfile(text), {
    target: '',
    hostPlatform,
    platform: undefined,
    allowsHostNetwork: false,
    contexts: new Map(),
    buildArgs: new Map(),
    resolveImage: (id) => Promise.resolve({ id, config: { ...EMPTY_IMAGE_CONFIG, ...hostPlatform } }),
  });
  const { args } = outlineOf(text, analysis, present(analysis.plan, 'the plan'));
  expect(args.map(({ name, value }) => `${name}=${value}`).join(' ')).toBe(expected);
});
