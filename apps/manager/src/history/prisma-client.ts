import { PrismaPg } from '@prisma/adapter-pg';
import type { ClientConfig } from 'pg';

import { PrismaClient } from './generated/client.ts';
import { poolConfig } from './postgres-client.ts';

export type { PrismaClient };

const CONNECTIONS_MAX = 3;
/** Prisma keeps a plan for each form of a query: there are as many as lists have filters. */
const PLANS_MAX = 50;

/** A program of its own in what is built, so that managers whose history nobody reads do without it. */
export function prismaFor(config: ClientConfig): PrismaClient {
  const adapter = new PrismaPg(poolConfig(config, CONNECTIONS_MAX));
  return new PrismaClient({ adapter, queryPlanCacheMaxSize: PLANS_MAX });
}
