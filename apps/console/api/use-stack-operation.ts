'use client';

import type { ResponseOf } from '@skep/contract';

import { call } from './call.ts';
import { usePolling, type PollingResult } from './use-polling.ts';

type Operation = 'getStackRestore' | 'getStackMove';
type Latest = ResponseOf<Operation>;

const IDLE_INTERVAL_MS = 10_000;
const ACTIVE_INTERVAL_MS = 1_000;

const intervalAfter = (data: Latest | undefined): number =>
  data?.item !== undefined && data.item.endedAtMs === undefined ? ACTIVE_INTERVAL_MS : IDLE_INTERVAL_MS;

/** Polls the latest restore or move of a stack, faster while it is active. Without a stack, it sends no requests. */
export function useStackOperation<O extends Operation>(
  operation: O,
  stack: string | undefined,
): PollingResult<ResponseOf<O>> {
  return usePolling<Latest>(
    stack,
    (signal) => call<Operation>(operation, { params: { stack: stack ?? '' }, signal }),
    intervalAfter,
  ) as PollingResult<ResponseOf<O>>;
}
