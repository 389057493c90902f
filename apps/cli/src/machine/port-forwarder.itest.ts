import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { Monitor } from './monitor.ts';
import { PortForwarder, freePort } from './port-forwarder.ts';
import { machineArguments, qemuProgram } from './qemu-arguments.ts';

const PROGRAM = qemuProgram('amd64');
const hasQemu = spawnSync(PROGRAM, ['--version']).status === 0;

/** The VM never boots: QEMU only parses the arguments and sets up its network. */
test.skipIf(!hasQemu)('QEMU adds and removes port forwards, and reports ports in use', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-qemu-'));
  const shared = join(directory, 'a,b');
  const file = join(directory, 'file');
  mkdirSync(shared);
  // QEMU requires a kernel header.
  const kernel = Buffer.alloc(1024 ** 2);
  kernel.write('HdrS', 0x202);
  kernel.writeUInt16LE(0x20c, 0x206);
  // initrd_addr_max in the Linux boot protocol.
  kernel.writeUInt32LE(0x37ffffff, 0x22c);
  writeFileSync(file, kernel);
  const qemu = spawn(
    PROGRAM,
    [
      ...machineArguments({
        record: {
          name: 'test',
          version: '',
          architecture: 'amd64',
          cpus: 2,
          memoryBytes: 128 * 1024 ** 2,
          diskBytes: 0,
          listen: '127.0.0.1',
          folders: [{ path: shared, isReadOnly: true }],
        },
        accelerator: 'tcg',
        ports: { ssh: await freePort(), gate: await freePort(), console: await freePort() },
        files: {
          kernel: file,
          initrd: file,
          disk: file,
          bootLog: join(directory, 'log'),
          config: { name: file },
        },
      }),
      '-S',
    ],
    { stdio: ['pipe', 'pipe', 'inherit'] },
  );
  const taken = createServer().listen(0, '127.0.0.1');
  await once(taken, 'listening');
  try {
    const monitor = new Monitor(qemu.stdin, qemu.stdout);
    const forwards = new PortForwarder('127.0.0.1', monitor, () =>
      Promise.reject(new Error('it does not run')),
    );
    const open = { port: await freePort(), isLocal: false } as const;
    const busy = { protocol: 'tcp', port: (taken.address() as AddressInfo).port } as const;
    const desired = [
      { ...open, protocol: 'tcp' },
      { ...open, protocol: 'udp' },
      { ...busy, isLocal: false },
    ] as const;
    const problem = expect.stringContaining('already in use on this computer') as string;
    expect(await forwards.reconcile(desired)).toEqual([desired[0], desired[1], { ...desired[2], problem }]);
    expect(await monitor.command('info usernet')).toMatch(
      new RegExp(`127\\.0\\.0\\.1 ${String(open.port)} `),
    );
    expect(await forwards.reconcile([])).toEqual([]);
    expect(await monitor.command('info usernet')).not.toContain(` ${String(open.port)} `);
    forwards.close();
  } finally {
    taken.close();
    qemu.kill('SIGKILL');
    rmSync(directory, { recursive: true });
  }
});
