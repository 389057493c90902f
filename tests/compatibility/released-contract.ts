import { createRequire } from 'node:module';

import type { z } from 'zod';

import type { Client, Endpoint, Transport } from '@skep/contract';
import type { UserRole } from '@skep/model';

import type { ReleaseBuild } from './release-build.ts';

/** The exports of a release's `@skep/contract` that the tests use. The current types stand in for the released ones. */
export interface ReleasedContract {
  readonly ENDPOINTS: Readonly<Record<string, Endpoint>>;
  readonly ROLE_PERMISSIONS: Readonly<Record<UserRole, readonly string[]>>;
  readonly SOCKETS: Readonly<Record<string, { readonly path: string; readonly access: string }>>;
  readonly STREAM_SUBPROTOCOL: string;
  readonly STREAM_TOPICS: readonly string[];
  readonly StreamClientFrame: z.ZodType;
  readonly LogsClientFrame: z.ZodType;
  readonly ExecClientFrame: z.ZodType;
  readonly RunStartFrame: z.ZodType;
  readonly PortForwardStartFrame: z.ZodType;
  readonly Problem: z.ZodType;
  readonly createClient: (transport: Transport) => Client;
}

/** Loads a module of a release with Node itself, which is faster than the test runner's loader. */
const loadReleased: (path: string) => unknown = createRequire(import.meta.url);

export function loadContract(build: ReleaseBuild): ReleasedContract {
  return loadReleased(build.contract) as ReleasedContract;
}
