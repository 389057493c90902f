import { expect } from 'vitest';

import type { StackSpecs } from '@skep/compose';
import type { TaskView } from '@skep/contract';
import { startAfterOf, type ServiceSpec } from '@skep/model';

import { STUB_ARG_COUNT, ULIMITS, payloadFiles, sysctlFile } from './stub.ts';
import type { TaskReport } from './task-report.ts';

const CAPABILITIES: Readonly<Record<string, number>> = {
  CHOWN: 0,
  SETGID: 6,
  SETUID: 7,
  NET_ADMIN: 12,
  IPC_LOCK: 14,
  SYS_MODULE: 16,
  SYS_PTRACE: 19,
  MKNOD: 27,
};

/** Asserts that a task's report matches its service's spec. */
export function expectReport(
  spec: ServiceSpec,
  report: TaskReport,
  textOf: (payload: string) => string,
): void {
  const { container } = spec.task;
  const reported = (key: string): string => report.get(key) ?? '';
  const lines = (key: string): string[] => reported(key).trim().split('\n');
  const environment = reported('/proc/self/environ').split('\0');
  const [user = 'root', group] = (container.user ?? 'root').replace('root', '0').split(':');
  const expected = {
    // A template expands to a different value in each task.
    environment: (container.env ?? []).filter((line) => !line.includes('{{')),
    arguments: [...(container.command ?? []).slice(STUB_ARG_COUNT), ...(container.args ?? [])],
    ids: [user, group ?? expect.any(String)],
    folder: container.dir ?? '/',
    hostname: container.hostname ?? expect.any(String),
    payloads: payloadFiles(spec).map(({ path, payload }) => [path, textOf(payload)]),
    sysctls: Object.entries(container.sysctls ?? {}),
  };
  expect({
    environment: expected.environment.filter((line) => environment.includes(line)),
    arguments: reported('arguments').split('\0').slice(0, -1),
    ids: reported('ids').split(':').slice(0, 2),
    folder: reported('folder').trim(),
    hostname: reported('hostname').trim(),
    payloads: payloadFiles(spec).map(({ path }) => [path, reported(path)]),
    sysctls: expected.sysctls.map(([name]) => [name, reported(sysctlFile(name)).trim()]),
  }).toEqual(expected);
  expect(environment.join('\n')).not.toContain('{{');
  expectMounts(container, lines('/proc/self/mounts'));
  expectLimits(container, lines('/proc/self/limits'));
  expectPrivileges(container, lines('/proc/self/status'));
  for (const line of container.hosts ?? []) {
    const [address = '', name = ''] = line.split(' ');
    const isIpAddress = /^[\d.:a-f]+$/.test(address);
    const entry = lines('/etc/hosts').find((one) => one.split(/\s+/).includes(name));
    expect(entry, `${line} in /etc/hosts`).toMatch(isIpAddress ? new RegExp(`^${address}\\s`) : /^\d/);
  }
  for (const domain of container.dns?.search ?? []) {
    expect(reported('/etc/resolv.conf')).toMatch(new RegExp(`^search .*${domain}`, 'm'));
  }
}

type Container = ServiceSpec['task']['container'];

function expectMounts({ mounts = [], readOnly }: Container, lines: readonly string[]): void {
  const mounted = lines.map((line) => line.split(' '));
  const root = readOnly === true ? [{ target: '/', readOnly, tmpfs: undefined }] : [];
  for (const { target, readOnly: isReadOnly, tmpfs } of [...mounts, ...root]) {
    const path = target.replace(/(?<=.)\/$/, '');
    const options = mounted.findLast(([, at]) => at === path)?.[3]?.split(',');
    expect(options, `${target} is mounted`).toContain(isReadOnly === true ? 'ro' : 'rw');
    if (tmpfs?.sizeBytes !== undefined) {
      const pages = Math.ceil(tmpfs.sizeBytes / 4096) * 4;
      expect(options, target).toContain(`size=${String(pages)}k`);
    }
  }
}

function expectLimits({ ulimits = [] }: Container, lines: readonly string[]): void {
  const textOf = (limit: number): string => (limit === -1 ? 'unlimited' : String(limit));
  for (const { name, soft, hard } of ulimits) {
    const line = lines.find((one) => one.startsWith(ULIMITS[name] ?? name));
    expect(line, name).toMatch(new RegExp(`\\s${textOf(soft)}\\s+${textOf(hard)}\\s`));
  }
}

function expectPrivileges(container: Container, lines: readonly string[]): void {
  const { capabilityAdd = [], capabilityDrop = [], privileges } = container;
  const field = (name: string): string =>
    lines.find((line) => line.startsWith(`${name}:`))?.split('\t')[1] ?? '';
  const bounds = BigInt(`0x${field('CapBnd')}`);
  const bits = capabilityAdd.map((name) => 1n << BigInt(CAPABILITIES[name] ?? 63));
  const added = bits.reduce((sum, bit) => sum | bit, 0n);
  expect((capabilityDrop.includes('ALL') ? bounds : bounds & added).toString(2)).toBe(added.toString(2));
  if (privileges?.noNewPrivileges === true) {
    expect(field('NoNewPrivs')).toBe('1');
  }
}

/** For a short task, the managers may learn only the end time. */
function startOf({ startedAtMs, endedAtMs }: TaskView): number {
  return startedAtMs ?? endedAtMs ?? 0;
}

/** Asserts that tasks start after their dependencies have started, become healthy or completed. */
export function expectOrder({ services }: StackSpecs, tasks: readonly TaskView[]): void {
  const tasksOf = (name: string): TaskView[] => tasks.filter(({ serviceName }) => serviceName === name);
  for (const { name, labels } of services) {
    for (const { service, condition } of startAfterOf(labels)) {
      const times = tasksOf(service).map((task) =>
        condition === 'completed' ? (task.endedAtMs ?? 0) : startOf(task),
      );
      const started = tasksOf(name).map(startOf);
      expect(Math.min(...started), `${name} starts after ${service}`).toBeGreaterThanOrEqual(
        Math.min(...times),
      );
    }
  }
}
