import { writeFileSync } from 'node:fs';

import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';

import { runChild } from './child.ts';
import { deviceOf } from './kernel-object.ts';
import { deviceIndexOf } from './libc.ts';
import { NetlinkSocket } from './netlink-socket.ts';
import type { KernelOp } from './reconcile.ts';
import { renderOps } from './render-ip.ts';
import type { RenderedBatch } from './render-ip.ts';
import { routeRequests } from './route-messages.ts';

/** Beyond this number, `ip -batch` is faster than encoding the messages here. */
const ROUTES_MAX = 100;

/** An operation that the kernel rejected. */
export interface FailedOp {
  /** The command or sysctl as it was issued. */
  readonly command: string;
  readonly reason: string;
  readonly device?: string;
}

/**
 * Applies operations with one child process per tool, or with none for a few routes. Continues after errors and returns
 * the failed operations.
 */
export async function applyKernelOps(ops: readonly KernelOp[]): Promise<FailedOp[]> {
  if (ops.length === 0 || (await tryApplyRoutes(ops))) {
    return [];
  }
  const rendered = renderOps(ops);
  const failures = await runBatch('ip', ['-4'], rendered.ip);
  failures.push(...(await runBatch('bridge', [], rendered.bridge)));
  for (const { path, value, device } of rendered.sysctls) {
    try {
      // Synchronous, because /proc/sys/net shows the namespace of the opening thread, and this thread is in the host's.
      writeFileSync(`/proc/sys/net/${path}`, value);
    } catch (error) {
      failures.push(
        defined({
          command: `sysctl ${path}=${value}`,
          reason: errorMessage(error),
          device,
        }),
      );
    }
  }
  // After the sysctls, which may first have to enable IPv6 on a device.
  failures.push(...(await runBatch('ip', ['-6'], rendered.ip6)));
  return failures;
}

/**
 * Applies a few route-only operations over netlink, as when a remote task starts or stops. Returns false for other
 * operations or after an error. The caller then repeats them all with `ip`, which reports each failure.
 */
async function tryApplyRoutes(ops: readonly KernelOp[]): Promise<boolean> {
  if (ops.length > ROUTES_MAX) {
    return false;
  }
  const indexes = new Map<string, number | undefined>();
  const requests = routeRequests(ops, (device) => {
    if (!indexes.has(device)) {
      indexes.set(device, deviceIndexOf(device));
    }
    return indexes.get(device);
  });
  if (requests === undefined) {
    return false;
  }
  const kernel = new NetlinkSocket('routes');
  try {
    await kernel.request(requests);
    return true;
  } catch (error) {
    if (isSwarmError(error, 'unavailable')) {
      return false;
    }
    throw error;
  } finally {
    kernel.close();
  }
}

/** Runs one atomic nft transaction. @throws SwarmError `unavailable` with nft's error message. */
export async function applyNft(transaction: string): Promise<void> {
  const result = await runChild({ command: 'nft', args: ['-f', '-'], input: transaction });
  if (result.exitCode !== 0) {
    throw new SwarmError('unavailable', `nft rejected the rules: ${firstLines(result.stderr)}`);
  }
}

async function runBatch(
  command: 'ip' | 'bridge',
  options: readonly string[],
  batch: RenderedBatch,
): Promise<FailedOp[]> {
  if (batch.lines.length === 0) {
    return [];
  }
  const result = await runChild({
    command,
    args: [...options, '-force', '-batch', '-'],
    input: `${batch.lines.join('\n')}\n`,
  });
  return result.exitCode === 0 ? [] : failedLines(result.stderr, batch);
}

/** Parses iproute2's errors. It prints a reason and then `Command failed -:<line>` for each failed line. */
export function failedLines(stderr: string, batch: RenderedBatch): FailedOp[] {
  const failures: FailedOp[] = [];
  let reason = '';
  for (const line of stderr.split('\n')) {
    const match = /^Command failed -:(\d+)/.exec(line);
    if (match === null) {
      reason = line.trim() === '' ? reason : line.trim();
      continue;
    }
    const index = Number(match[1]) - 1;
    const op = batch.ops[index];
    // An object to remove may already have been deleted with its device or namespace.
    if (op?.type !== 'remove' || !isNotFound(reason)) {
      const device = op === undefined ? undefined : deviceOf(op.object);
      failures.push(
        defined({
          command: batch.lines[index] ?? line,
          reason: reason === '' ? 'refused' : reason,
          device,
        }),
      );
    }
    reason = '';
  }
  return failures;
}

function isNotFound(reason: string): boolean {
  return /No such|Cannot find device|does not exist|Cannot assign requested address/i.test(reason);
}

function firstLines(text: string): string {
  return text.trim().split('\n').slice(0, 3).join(' ').slice(0, 500);
}
