import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { describe, expect, test } from 'vitest';

import { bootstrapArguments } from './bootstrap.ts';
import { customizeScript, essentialScript, machineBootstrap } from './recipe.ts';

const scripts = { essential: '/s/essential', customize: '/s/customize' };

describe("the machine's disk", () => {
  test('has the kernel of its architecture, which can share folders', () => {
    const made = bootstrapArguments('/made', [], machineBootstrap({ architecture: 'arm64', scripts }));
    expect(made).toContain('--architectures=arm64');
    expect(made.find((option) => option.startsWith('--include='))).toMatch(/,linux-image-arm64$/);
  });

  test('leaves out all drivers before it takes those of qemu', () => {
    const { options } = machineBootstrap({ architecture: 'amd64', scripts });
    const excluded = options.findIndex((option) =>
      option.endsWith('path-exclude=/lib/modules/*/kernel/drivers/*'),
    );
    const included = options.findIndex((option) => option.includes('path-include='));
    expect(excluded).toBeGreaterThan(-1);
    expect(included).toBeGreaterThan(excluded);
  });

  test('is made by scripts that a shell can read, whatever the paths are', () => {
    const words = [essentialScript(), customizeScript({ deb: "/it's/a b.deb", files: '/files' })];
    for (const script of words) {
      expect(spawnSync('sh', ['-n'], { input: script, encoding: 'utf8' })).toMatchObject({
        status: 0,
        stderr: '',
      });
    }
  });

  test('gets the modules of its first boot stage from a list', () => {
    const tree = mkdtempSync(join(tmpdir(), 'skep-tree-'));
    try {
      const { status } = spawnSync('sh', ['-s', tree], { input: essentialScript() });
      expect(status).toBe(0);
      expect(readFileSync(join(tree, 'usr/share/initramfs-tools/modules.d/skep'), 'utf8')).toContain(
        'virtio_blk\n',
      );
    } finally {
      rmSync(tree, { recursive: true });
    }
  });
});

test('the setup inside is a script that a shell can read', () => {
  const setup = fileURLToPath(new URL('./rootfs/usr/lib/skep-machine/setup', import.meta.url));
  expect(spawnSync('sh', ['-n', setup], { encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
});
