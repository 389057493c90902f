import { PrismaPg } from '@prisma/adapter-pg';
import type { ClientConfig } from 'pg';

import { PrismaClient } from './generated/client.ts';
import { poolConfig } from './postgres-client.ts';

export type { PrismaClient };

const CONNECTIONS_MAX = 3;
/** Prisma caches a plan per query shape, and each combination of list filters is a shape. */
const PLANS_MAX = 50;

/** Creates the Prisma client. A manager loads this file only when the history is read. */
export function prismaFor(config: ClientConfig): PrismaClient {
  const adapter = new PrismaPg(poolConfig(config, CONNECTIONS_MAX));
  return new PrismaClient({ adapter, queryPlanCacheMaxSize: PLANS_MAX });
}
