import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { lstatSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { ArchiveFixture, backupOf, encryptBackup, entryOf, treeOf } from '@skep/controlplane/testing';
import { CHUNK_BYTES } from '@skep/wire';

const SWARM = join(import.meta.dirname, '../../../dist/swarm.mjs');
const RELEASED = join(
  import.meta.dirname,
  '../../../../../libs/controlplane/src/features/backups/archive/testing',
);
const PASSPHRASE = 'correct horse battery';
const UNTAR = "tar -xp --numeric-owner --xattrs --xattrs-include='*' -C out";
const RESTORE = 'swarm restore --advertise-addr 127.0.0.1';

let cwd = '';
let fixture: ArchiveFixture;
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'skep-offline-'));
  mkdirSync(join(cwd, 'out'));
  fixture = new ArchiveFixture();
});
afterEach(() => {
  rmSync(cwd, { recursive: true });
});

/** Runs a script whose `swarm` reads the files of the fixture and has no daemon. */
function shell(script: string): { status: number | null; stdout: string; stderr: string } {
  const directory = mkdtempSync(join(cwd, 'backups-'));
  fixture.storage.files.forEach((file, name) => writeFileSync(join(directory, name), file));
  const swarm = `swarm() { "${process.execPath}" "${SWARM}" --host unix://${cwd}/skep.sock "$@" --directory ${directory}; }`;
  return spawnSync('bash', ['-eo', 'pipefail', '-c', `${swarm}; ${script}`], {
    cwd,
    input: PASSPHRASE,
    encoding: 'utf8',
  });
}

function output(script: string): string {
  const { status, stdout, stderr } = shell(script);
  expect(status, stderr).toBe(0);
  return stdout.trim();
}

async function save(
  day: number,
  files: Parameters<typeof treeOf>[0],
  passphrase = PASSPHRASE,
): Promise<void> {
  const stamp = { clusterId: 'c1', logIndex: day, createdAtMs: day };
  fixture.storage.files.set(backupOf(day), await encryptBackup(Buffer.from('state'), stamp, passphrase));
  fixture.node.volumes.set('data', treeOf(files));
  fixture.archive = fixture.open({ passphrase });
  await fixture.save(day);
}

test('GNU tar restores every kind of entry with its metadata', async () => {
  const long = 'n'.repeat(255);
  await save(1, {
    a: { mode: 0o042770, uid: 3_000_000 },
    'a.txt': {
      mode: 0o104755,
      mtimeNs: -1_500_000_000n,
      xattrs: [['user.a=%\xff', Uint8Array.of(0, 10, 255)]],
    },
    'z\xff\n': Buffer.from('linked'),
    [`a/${long}`]: { mode: 0, hardLinkTo: 'z\xff\n' },
    'caf\xc3\xa9': { mode: 0o120777, linkTarget: `a/${long}` },
    device: { mode: 0o020600, device: 0x10f02c },
    fifo: { mode: 0o010600 },
    socket: { mode: 0o140600 },
  });
  output(`swarm backup extract data | ${UNTAR}`);
  const time = '1700000000.123456789';
  expect(output("cd out; stat -c '%A %u:%g %.9Y' . a a.txt a/n* café device fifo").split('\n')).toEqual([
    `drwxr-x--- 70:71 ${time}`,
    `drwxrws--- 3000000:71 ${time}`,
    '-rwsr-xr-x 70:71 -1.500000000',
    ...['-rw-r--r--', 'lrwxrwxrwx', 'crw-------', 'prw-------'].map((mode) => `${mode} 70:71 ${time}`),
  ]);
  expect(output("cd out; cat café; stat -c ' %h' z$'\\xff\\n'")).toBe('linked 2');
  expect(lstatSync(join(cwd, 'out/device')).rdev).toBe(0x10f02c);
  expect(output(`python3 -c "import os; print(os.getxattr('out/a.txt', b'user.a=%\\xff').hex())"`)).toBe(
    '000aff',
  );
});

test('extracts a file that has holes and alternates between the packs of several backups', async () => {
  const file = randomBytes(20 * CHUNK_BYTES + 5).fill(0, 0, 2 * CHUNK_BYTES);
  for (const day of [1, 2, 3, 4]) {
    [1, 7, 13].forEach((chunk) => randomBytes(8).copy(file, (chunk + day) * CHUNK_BYTES));
    await save(day, { file, same: file, zeros: { size: 100_000 } });
  }
  writeFileSync(join(cwd, 'expected'), file);
  output(`swarm backup extract data -o data.tar; ${UNTAR} -f data.tar`);
  output('cmp expected out/file; cmp expected out/same; head -c 100000 /dev/zero | cmp - out/zeros');
  expect(output('stat -c %a data.tar')).toBe('600');
  expect(shell('swarm backup extract data -o data.tar').stderr).toContain('already exists');
});

test('--sparse keeps the holes of a large file', async () => {
  const [size, offset] = [2 ** 36 + 1, 2 ** 35];
  fixture.node.tamper = (records) =>
    records.toSpliced(
      2,
      0,
      { type: 'entry', entry: entryOf('disk\xff', { size, isSparse: true }), isFresh: true },
      { type: 'data', offset, bytes: Buffer.alloc(CHUNK_BYTES, 'x') },
    );
  await save(1, { last: Buffer.from('end') });
  output(`swarm backup extract data --sparse | ${UNTAR}`);
  const read = `stat -c %s out/disk$'\\xff'; dd if=$(echo out/disk*) bs=1 skip=${String(offset - 1)} count=2; cat out/last`;
  expect(output(read)).toBe(`${String(size)}\n\0xend`);
});

test.each([
  ['0.2.0', 'format-2.json', 'cat', /^written by version 0.2.0$/],
  ['0.3.0', 'format-3.json', 'tar -tv', /^drwxr-x--- 70\/71.* link to /s],
])('extracts a backup by %s', (_version, file, reader, expected) => {
  const stored = JSON.parse(readFileSync(join(RELEASED, file), 'utf8')) as Record<string, string>;
  Object.entries(stored).forEach(([name, data]) =>
    fixture.storage.files.set(name, Buffer.from(data, 'base64')),
  );
  expect(output(`swarm backup extract data | ${reader}`)).toMatch(expected);
});

test.each<[string, () => unknown]>([
  ['a damaged pack', () => fixture.storage.damage(fixture.storage.named('.pack').at(-2) ?? '')],
  ['a missing pack', () => fixture.storage.remove(fixture.storage.named('.pack').at(-2) ?? '')],
  ['a damaged head', () => fixture.storage.damage(fixture.storage.named('.head').at(-1) ?? '')],
  ['another passphrase', () => save(3, {}, 'another passphrase')],
])('with %s, extracts older data only on request and leaves no file', async (_title, damage) => {
  await save(1, { file: Buffer.from('old') });
  await save(2, { file: Buffer.from('new') });
  await damage();
  expect(shell('swarm backup extract data -o out/data.tar').stderr).toMatch(/error:.*--from/s);
  expect(readdirSync(join(cwd, 'out'))).toEqual([]);
  expect(output(`swarm backup extract data --from ${backupOf(1)} | tar -xO`)).toBe('old');
});

test.each<[string, () => unknown]>([
  ['damaged', () => fixture.storage.damage(backupOf(2))],
  ['not found', () => fixture.storage.remove(backupOf(2))],
  ['incorrect passphrase', () => save(2, {}, 'another passphrase')],
])('restores an older state only on request: %s', async (reason, damage) => {
  await save(1, {});
  await save(2, {});
  await damage();
  expect(shell(RESTORE).stderr).toMatch(
    new RegExp(`cannot restore ${backupOf(2)}.*${reason}.*${backupOf(1)}`),
  );
  expect(shell(`${RESTORE} ${backupOf(1)}`).stderr).toContain(
    `a newer backup exists: ${backupOf(2)}\nRestoring ${backupOf(1)}`,
  );
});

test('lists all clusters of a destination, and requires a choice to restore one', async () => {
  expect(shell('swarm backup browse').stderr).toContain('no backups found');
  await save(1, { file: Buffer.from('old') });
  const other = backupOf(2).replace('c1', 'c2');
  fixture.storage.files.set(other, Buffer.alloc(0));
  expect(output('swarm backup browse -q')).toBe(`${backupOf(1)}\n${other}`);
  expect(output(`swarm backup browse ${backupOf(1)}`)).toMatch(/volume +data +h1 +3 ?B/);
  expect(shell(RESTORE).stderr).toMatch(/--cluster c1.*--cluster c2/s);
  expect(shell(`${RESTORE} --cluster c1`).stderr).toContain(`Restoring ${backupOf(1)}`);
});

test('shows and respects the states that the cluster recorded', async () => {
  const volume = { node: 'h1', name: 'data' };
  const statuses = [
    {},
    { volumes: [{ node: 'h2', name: 'uploads', error: 'the node is down' }] },
    { volumes: [{ ...volume, error: 'damaged: checksum mismatch', errorCode: 'damaged' }] },
    { drill: { atMs: 1, outcome: 'failed', volumes: [{ ...volume, outcome: 'failed' }] } },
  ];
  await save(1, {});
  for (const [index, fields] of statuses.entries()) {
    await save(index + 2, {});
    const status = { name: backupOf(index + 2), nodeId: 'n1', endedAtMs: 1, rev: 1, ...fields };
    fixture.storage.files.set(`${status.name}.status`, Buffer.from(JSON.stringify(status)));
  }
  expect(output('swarm backup browse')).toMatch(
    /damaged: drill.* damaged: checksum.*incomplete: volume h2.*good.*unknown/s,
  );
  expect(shell('swarm backup extract data').stderr).toMatch(
    new RegExp(`failed a drill.*--from ${backupOf(3)}`, 's'),
  );
  expect(shell(RESTORE).stderr).toContain('the cluster state is intact, but the backup is damaged');
});
