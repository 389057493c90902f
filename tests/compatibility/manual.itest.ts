import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test, vi } from 'vitest';

import { present } from '@skep/kernel';

import { LabFixture } from '../integration/lab-fixture.ts';
import { codeBlocksOf, type CodeBlock } from '../integration/manual-examples.ts';
import { ManualShell, scriptOf } from '../integration/manual-shell.ts';
import { testTutorial } from '../integration/tutorial.ts';
import { WALKTHROUGHS, STAND_IN_IMAGES } from './manual-walkthroughs.ts';
import { readReleasedFile } from './released-manual.ts';

/** Runs examples of the previous release's manual with the current programs. manual-syntax.itest.ts parses all of them. */
vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 });

const fixture = new LabFixture({ hosts: 2, managers: 1, isBare: true });
const shell = new ManualShell(fixture);

const blocksOf = (page: string): CodeBlock[] => codeBlocksOf(readReleasedFile(`docs/${page}`));

describe('getting-started.md', () => {
  testTutorial(shell, blocksOf('getting-started.md'));
});

const STAND_IN = `ARG VERSION
RUN mkdir -p /www && echo "$VERSION" | tee /www/index.html >/www/ready \\
 && for name in nginx redis-cli; do printf '#!/bin/sh\\n' >/bin/$name && chmod +x /bin/$name; done
STOPSIGNAL SIGKILL
CMD ["httpd", "-f", "-h", "/www"]
`;

describe('in the cluster of the tutorial', () => {
  beforeAll(async () => {
    const context = join(fixture.folder, 'stand-in');
    mkdirSync(context);
    writeFileSync(join(context, 'Dockerfile'), `FROM ${fixture.image}\n${STAND_IN}`);
    for (const image of STAND_IN_IMAGES) {
      await shell.publish(image, context);
    }
  });

  test.for(WALKTHROUGHS)('$page', async ({ page, steps, output }, { onTestFinished }) => {
    onTestFinished(async () => {
      await shell.run(
        'h1',
        'for kind in stack service; do swarm $kind ls -q | xargs -r swarm $kind rm; done',
      );
    });
    const sections = Map.groupBy(blocksOf(page), ({ section }) => section);
    const scripts = steps.map((step) =>
      typeof step === 'string'
        ? `${step}\n`
        : scriptOf(present(sections.get(step[0])?.[step[1] ?? 0], `block ${step.join(' ')} of ${page}`)),
    );
    expect(await shell.run('h1', scripts.join(''))).toMatch(output);
  });
});
