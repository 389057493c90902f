import { vi } from 'vitest';

import { LabFixture } from './lab-fixture.ts';
import { readCodeBlocks } from './manual-examples.ts';
import { ManualShell } from './manual-shell.ts';
import { testTutorial } from './tutorial.ts';

vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 });

const fixture = new LabFixture({ hosts: 2, managers: 1, isBare: true });
testTutorial(new ManualShell(fixture), readCodeBlocks('docs/getting-started.md'));
