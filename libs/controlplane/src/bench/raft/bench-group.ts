import { fork, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import { pollUntil } from '@skep/io/timers';
import { reservePort } from '@skep/kernel/testing';

import type { RaftStartOptions, RaftStatus } from '../../consensus/driver/raft-handle.ts';
import { TestAuthority } from '../../testing/test-group.ts';
import type { BareMemberOptions } from './bare-member.ts';

/** Sends a command to a child process and waits for its response. Calls must not overlap. */
export async function callChild<T>(child: ChildProcess, command: object): Promise<T> {
  child.send(command);
  const [response] = (await once(child, 'message')) as [{ value?: T; error?: string }];
  if (response.error !== undefined) {
    throw new Error(response.error);
  }
  return response.value as T;
}

export async function waitUntil(what: string, check: () => Promise<boolean>, everyMs = 50): Promise<void> {
  if (!(await pollUntil(check, { timeoutMs: 60_000, intervalMs: everyMs }))) {
    throw new Error(`timed out after 60 s waiting for ${what}`);
  }
}

/** One member of a system under test. */
export interface BenchMember {
  readonly process: ChildProcess;
  readonly clientPort: number;
}

async function waitForExit(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) {
    await once(child, 'exit');
  }
}

/** Kills processes that this benchmark started. */
export async function killMembers(members: readonly BenchMember[]): Promise<void> {
  for (const member of members) {
    member.process.kill('SIGKILL');
    await waitForExit(member.process);
  }
}

/** Starts three Skep Raft members as separate processes, with fsync, encryption and mutual TLS. */
export async function startSkep(
  folder: string,
  execArgv: readonly string[] = [],
): Promise<readonly BenchMember[]> {
  const authority = await TestAuthority.create();
  const members: BenchMember[] = [];
  let firstAddr = '';
  for (let i = 1; i <= 3; i += 1) {
    const nodeId = `n${String(i)}`;
    const port = await reservePort();
    const clientPort = await reservePort();
    const addr = `127.0.0.1:${String(port)}`;
    const child = fork(new URL('./raft-bench-member.ts', import.meta.url), {
      execArgv: [...process.execArgv, ...(i === 1 ? execArgv : [])],
    });
    child.once('exit', (code, signal) => {
      if (!child.killed && code !== 0) {
        process.stderr.write(`${nodeId} has ended by itself: ${signal ?? `code ${String(code)}`}\n`);
      }
    });
    members.push({ process: child, clientPort });
    const options: RaftStartOptions = {
      dataDir: join(folder, nodeId),
      nodeId,
      clusterId: authority.clusterId,
      listen: { host: '127.0.0.1', port },
      advertiseAddr: addr,
      tls: await authority.issue(nodeId, 'manager'),
      origin: i === 1 ? { kind: 'bootstrap' } : { kind: 'join', peers: [firstAddr] },
    };
    firstAddr ||= addr;
    await callChild(child, { op: 'start', options, port: clientPort });
  }
  await waitUntil('three voters', async () => {
    const status = await statusOf(members[0] as BenchMember);
    return status.members.length === 3 && status.members.every((member) => member.role === 'voter');
  });
  return members;
}

/** Starts the three processes of `bare-member.ts`. The leader is the first. */
export async function startBare(folder: string): Promise<readonly BenchMember[]> {
  const members: BenchMember[] = [];
  for (let i = 1; i <= 3; i += 1) {
    const options: BareMemberOptions = {
      path: join(folder, `bare-${String(i)}`),
      port: await reservePort(),
      followerPorts: i === 3 ? members.map(({ clientPort }) => clientPort) : [],
    };
    const child = fork(new URL('./bare-member.ts', import.meta.url));
    await callChild(child, options);
    members.unshift({ process: child, clientPort: options.port });
  }
  return members;
}

export async function statusOf(member: BenchMember): Promise<RaftStatus> {
  return callChild<RaftStatus>(member.process, { op: 'status' });
}

/** Starts three etcd members with default settings, apart from their addresses. etcd always uses fsync. */
export async function startEtcd(folder: string): Promise<readonly BenchMember[]> {
  const names = ['e1', 'e2', 'e3'];
  const ports = await Promise.all(
    names.map(async () => ({ peer: await reservePort(), client: await reservePort() })),
  );
  const cluster = names.map((name, i) => `${name}=http://127.0.0.1:${String(ports[i]?.peer)}`).join(',');
  const members = names.map((name, i): BenchMember => {
    const peer = `http://127.0.0.1:${String(ports[i]?.peer)}`;
    const client = `http://127.0.0.1:${String(ports[i]?.client)}`;
    const child = spawn(
      'etcd',
      [
        ...['--name', name, '--data-dir', join(folder, name), '--logger', 'zap', '--log-level', 'fatal'],
        ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
        ...['--listen-client-urls', client, '--advertise-client-urls', client],
        ...['--initial-cluster', cluster, '--initial-cluster-state', 'new'],
      ],
      { stdio: ['ignore', 'ignore', 'inherit'] },
    );
    return { process: child, clientPort: ports[i]?.client ?? 0 };
  });
  return members;
}

/** Finds the etcd leader through the JSON gateway. */
export async function etcdLeader(members: readonly BenchMember[]): Promise<BenchMember | undefined> {
  for (const member of members) {
    const response = await fetch(`http://127.0.0.1:${String(member.clientPort)}/v3/maintenance/status`, {
      method: 'POST',
      body: '{}',
    }).catch(() => undefined);
    const status = (await response?.json()) as
      | { leader?: string; header?: { member_id?: string } }
      | undefined;
    if (status?.leader !== undefined && status.leader === status.header?.member_id) {
      return member;
    }
  }
  return undefined;
}
