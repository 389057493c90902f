import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import type { GpuRequest } from '../api/container-config.ts';
import { readCdiFiles } from './cdi-files.ts';
import { chooseGpus, mergeDeviceEdits, type CdiFile } from './cdi.ts';

const node = (path: string) => ({ containerEdits: { deviceNodes: [{ path }] } });
const nvidia: CdiFile = {
  kind: 'nvidia.com/gpu',
  containerEdits: {
    env: ['NVIDIA_VISIBLE_DEVICES=void'],
    deviceNodes: [{ path: '/dev/nvidiactl', permissions: 'rw' }],
    mounts: [{ hostPath: '/usr/lib/libcuda.so', containerPath: '/usr/lib/libcuda.so', options: ['ro'] }],
    hooks: [{ hookName: 'createContainer', path: '/usr/bin/nvidia-cdi-hook', args: ['x', 'update-ldcache'] }],
  },
  devices: [
    { name: '1', ...node('/dev/nvidia1') },
    { name: '0', ...node('/dev/nvidia0') },
    { name: 'GPU-aa', ...node('/dev/nvidia0') },
    { name: 'all', containerEdits: { deviceNodes: [{ path: '/dev/nvidia0' }, { path: '/dev/nvidia1' }] } },
  ],
};
const tpu: CdiFile = { kind: 'example.com/tpu', devices: [{ name: 'a', ...node('/dev/tpu') }] };

function devicesOf(
  request: GpuRequest,
  files: readonly CdiFile[] = [tpu, nvidia],
): readonly string[] | string {
  const chosen = chooseGpus([request], files);
  return chosen.ok
    ? mergeDeviceEdits(chosen.value).devices.map(({ pathOnHost }) => pathOnHost)
    : chosen.error.message;
}

test.each<[string, GpuRequest, readonly string[]]>([
  ['all', {}, ['/dev/nvidiactl', '/dev/nvidia0', '/dev/nvidia1']],
  ['the first', { count: 1 }, ['/dev/nvidiactl', '/dev/nvidia0']],
  ['two', { driver: 'nvidia', count: 2 }, ['/dev/nvidiactl', '/dev/nvidia1', '/dev/nvidia0']],
  ['one by its serial number', { ids: ['GPU-aa'] }, ['/dev/nvidiactl', '/dev/nvidia0']],
  ['one by its qualified name', { driver: 'cdi', ids: ['example.com/tpu=a'] }, ['/dev/tpu']],
])('selects devices: %s', (_what, request, devices) => {
  expect(devicesOf(request)).toEqual(devices);
});

test.each<[GpuRequest, readonly CdiFile[], string]>([
  [
    {},
    [tpu],
    'this node has no devices of kind "nvidia.com/gpu": no CDI specification in /etc/cdi or /run/cdi lists any',
  ],
  [{ count: 1 }, [], 'this node has no devices of kind "nvidia.com/gpu"'],
  [{ count: 3 }, [nvidia], '3 nvidia.com/gpu devices requested, but this node has 2'],
  [
    { ids: ['7'] },
    [nvidia],
    'this node has no device nvidia.com/gpu=7; available devices: 1, 0, GPU-aa, all',
  ],
  [{ driver: 'cdi', ids: ['nonsense'] }, [nvidia], 'this node has no device'],
])('reports the missing device for %j', (request, files, message) => {
  expect(devicesOf(request, files)).toContain(message);
});

test('converts CDI edits to environment, devices, mounts and hooks', () => {
  const chosen = chooseGpus([{ count: 1 }], [nvidia]);
  expect(mergeDeviceEdits(chosen.ok ? chosen.value : [])).toEqual({
    env: ['NVIDIA_VISIBLE_DEVICES=void'],
    devices: [
      { pathOnHost: '/dev/nvidiactl', pathInContainer: '/dev/nvidiactl', permissions: 'rw' },
      { pathOnHost: '/dev/nvidia0', pathInContainer: '/dev/nvidia0', permissions: 'rwm' },
    ],
    mounts: [
      {
        destination: '/usr/lib/libcuda.so',
        source: '/usr/lib/libcuda.so',
        type: 'bind',
        options: ['rbind', 'ro'],
      },
    ],
    hooks: { createContainer: [{ path: '/usr/bin/nvidia-cdi-hook', args: ['x', 'update-ldcache'] }] },
    groups: [],
  });
});

test('reads YAML and JSON specifications, and names an invalid file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'cdi-'));
  try {
    writeFileSync(join(directory, 'a.yaml'), 'cdiVersion: 0.5.0\nkind: a.com/gpu\ndevices: [{name: "0"}]\n');
    writeFileSync(join(directory, 'b.json'), JSON.stringify({ cdiVersion: '0.6.0', ...tpu }));
    writeFileSync(join(directory, 'notes.txt'), 'no');
    expect(readCdiFiles([directory, join(directory, 'absent')])).toEqual([
      { kind: 'a.com/gpu', devices: [{ name: '0' }] },
      tpu,
    ]);
    writeFileSync(join(directory, 'c.yaml'), 'kind: 1\n');
    expect(() => readCdiFiles([directory])).toThrow('c.yaml is not a valid CDI specification');
    writeFileSync(join(directory, 'c.yaml'), '```yaml\nkind: a.com/gpu\n```');
    expect(() => readCdiFiles([directory])).toThrow('line 1: this line is a Markdown code fence');
  } finally {
    rmSync(directory, { recursive: true });
  }
});
