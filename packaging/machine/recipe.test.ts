import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { describe, expect, test } from 'vitest';

import { bootstrapArguments } from './bootstrap.ts';
import { customizeScript, essentialScript, machineBootstrap } from './recipe.ts';

const scripts = { essential: '/s/essential', customize: '/s/customize' };

describe('the machine image', () => {
  test('has the generic kernel of its architecture, which supports shared folders', () => {
    const args = bootstrapArguments('/made', [], machineBootstrap({ architecture: 'arm64', scripts }));
    expect(args).toContain('--architectures=arm64');
    expect(args.find((option) => option.startsWith('--include='))).toMatch(/,linux-image-arm64$/);
  });

  test('has HAProxy for domains, but does not run its service', () => {
    expect(machineBootstrap({ architecture: 'amd64', scripts }).packages).toContain('haproxy');
    expect(customizeScript({ deb: '/skep.deb', files: '/files' })).toContain('disable haproxy.service');
  });

  test('excludes all drivers, then includes those for QEMU', () => {
    const { options } = machineBootstrap({ architecture: 'amd64', scripts });
    const excluded = options.findIndex((option) =>
      option.endsWith('path-exclude=/lib/modules/*/kernel/drivers/*'),
    );
    const included = options.findIndex((option) => option.includes('path-include='));
    expect(excluded).toBeGreaterThan(-1);
    expect(included).toBeGreaterThan(excluded);
  });

  test('has hooks that are valid shell, even with special characters in paths', () => {
    const hooks = [essentialScript(), customizeScript({ deb: "/it's/a b.deb", files: '/files' })];
    for (const script of hooks) {
      expect(spawnSync('sh', ['-n'], { input: script, encoding: 'utf8' })).toMatchObject({
        status: 0,
        stderr: '',
      });
    }
  });

  test('lists the initrd modules explicitly', () => {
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

test("the guest's setup script is valid shell", () => {
  const setup = fileURLToPath(new URL('./rootfs/usr/lib/skep-machine/setup', import.meta.url));
  expect(spawnSync('sh', ['-n', setup], { encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
});
