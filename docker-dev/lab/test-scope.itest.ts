import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, onTestFinished, test } from 'vitest';

import { must } from './command.ts';
import { Lab } from './lab.ts';
import { SAMPLE_IMAGE } from './paths.ts';
import { descendantsOf, isAlive, recordProcess } from './processes.ts';
import { TestScope } from './test-scope.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-scope-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('removes a lab with a paused container, and keeps its logs', async () => {
  const scope = TestScope.create(join(folder, 'logs'));
  onTestFinished(() => scope.remove());
  const name = scope.environment['SKEP_LAB'] ?? '';
  const cgroup = join(
    /^\S+ (\S+) cgroup2 /m.exec(readFileSync('/proc/self/mounts', 'utf8'))?.[1] ?? '',
    scope.cgroup,
  );
  mkdirSync(cgroup);
  const inScope = ['sh', '-c', 'echo $$ > "$0/cgroup.procs"; exec "$@"', cgroup];
  await must(
    [...inScope, process.execPath, join(import.meta.dirname, 'main.ts'), '--name', name, 'up', '--hosts=1'],
    { timeoutMs: 180_000 },
  );
  const lab = Lab.open(name);
  const docker = ['docker', '--host', `unix://${lab.host('h1').paths.dockerSocket}`];
  await must([...docker, 'run', '--detach', '--name=idle', SAMPLE_IMAGE, 'sleep', '999']);
  await must([...docker, 'pause', 'idle']);
  const processes = descendantsOf(lab.host('h1').init?.pid ?? Number.NaN).map(recordProcess);
  expect(processes.length).toBeGreaterThan(3);

  await scope.remove();

  expect([lab.leftovers(), processes.filter(isAlive), existsSync(cgroup)]).toEqual([[], [], false]);
  const logs = globSync(join(folder, 'logs/*/h1/{swarmd,manager}.log'));
  expect(logs.map((path) => readFileSync(path, 'utf8').includes('"level"'))).toEqual([true, true]);
}, 300_000);

test('removes temporary files, but not the source of a bind mount among them', async () => {
  const scope = TestScope.create(folder);
  onTestFinished(() => scope.remove());
  const temporary = scope.environment['TMPDIR'] ?? '';
  writeFileSync(join(folder, 'kept'), '');
  mkdirSync(join(temporary, 'a mount'));
  await must(['mount', '--bind', folder, join(temporary, 'a mount')]);
  await scope.remove();
  expect([existsSync(temporary), existsSync(join(folder, 'kept'))]).toEqual([false, true]);
});

test('is abandoned only when its owner has died', async () => {
  const script = `import { TestScope } from ${JSON.stringify(join(import.meta.dirname, 'test-scope.ts'))};
    process.stdout.write(TestScope.create(${JSON.stringify(folder)}).cgroup);
    process.stdin.resume();`;
  const owner = spawn(process.execPath, ['--input-type=module', '--eval', script]);
  const cgroup = String(await once(owner.stdout, 'data'));
  const abandoned = () => TestScope.abandoned().filter((scope) => scope.cgroup === cgroup);
  expect(abandoned()).toHaveLength(0);
  owner.kill('SIGKILL');
  await once(owner, 'exit');
  expect(abandoned()).toHaveLength(1);
  await abandoned()[0]?.remove();
  expect(abandoned()).toHaveLength(0);
});
