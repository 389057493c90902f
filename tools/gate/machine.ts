import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Machine } from './expected-skips.ts';

const APPARMOR_ENABLED = '/sys/module/apparmor/parameters/enabled';

export function observeMachine(): Machine {
  return {
    isRoot: process.getuid?.() === 0,
    hasAppArmor: existsSync(APPARMOR_ENABLED) && readFileSync(APPARMOR_ENABLED, 'utf8').startsWith('Y'),
    hasCgroupV1: !existsSync('/sys/fs/cgroup/cgroup.controllers'),
    hasProgram: (name) =>
      (process.env['PATH'] ?? '').split(':').some((folder) => existsSync(join(folder, name))),
  };
}
