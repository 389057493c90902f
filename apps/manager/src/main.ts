// Native code is outside the bundle, so an upgrade could replace it before its first use.
import '@node-rs/argon2';
import 'reflect-metadata';

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { createControlPlane, type ControlPlane, type ControlPlaneOptions } from '@skep/controlplane';
import { unpackTexts } from '@skep/controlplane/stacks';
import { allowSlowAddresses } from '@skep/io/address-selection';
import { startMemoryTrimming } from '@skep/io/memory-trimming';
import { trustSystemCas } from '@skep/io/system-cas';
import { processTimers, systemClock } from '@skep/io/timers';
import { INVARIANT_EXIT_CODE, defined, errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import { ApiServer } from './api-server.ts';
import { apiUrl, listenAddress, readConfig, type ManagerConfig } from './core/config.ts';
import { createLogger } from './core/logger.ts';
import { historyCipherOf } from './history/cluster-cipher.ts';
import { Database } from './history/database.ts';
import { keepVerifiedTls } from './history/migrations/verified-tls.ts';
import { Projector } from './history/projector.ts';
import { RestoredHistory } from './history/restored-history.ts';
import { StartupServer } from './startup-server.ts';

/** The process exits after this time even if the shutdown is incomplete. */
const STOP_MS = 12_000;
/** `nobody`, for the database when the manager itself runs as root (development only). */
const NOBODY = { uid: 65_534, gid: 65_534 };

/** Runs a manager until it receives SIGTERM or SIGINT. */
async function main(): Promise<void> {
  const config = readConfig(process.argv.slice(2));
  // Child processes must not inherit the database password.
  delete process.env['DATABASE_URL'];
  trustSystemCas();
  allowSlowAddresses();
  const logger = createLogger(config.logLevel);
  process.on('uncaughtException', (error) => {
    logger.fatal({ err: error }, 'manager failed');
    process.exit(INVARIANT_EXIT_CODE);
  });
  mkdirSync(join(config.runRoot, 'manager'), { recursive: true });
  const databaseUrl = await keepVerifiedTls(config.databaseUrl, join(config.dataRoot, 'raft'), logger);
  const startupServer = new StartupServer({
    socketPath: config.socketPath,
    raftDir: join(config.dataRoot, 'raft'),
    logger,
  });
  const keyEncryptionKey = await startupServer.waitForUnlock();
  const origin = await originOf(config, startupServer);
  const controlPlane = await openControlPlane(config, { logger, origin, keyEncryptionKey });
  await controlPlane.start();
  // Not earlier: while it waits for its unlock key or a backup, a signal must end the manager at once and leave no
  // server behind.
  const stopped = Promise.race([once(process, 'SIGTERM'), once(process, 'SIGINT')]);
  const database = createDatabase({ ...config, databaseUrl }, logger);
  const databaseStarted = database.start();
  const projector = new Projector({
    source: controlPlane,
    database,
    clusterId: () => controlPlane.status().clusterId,
    cipher: () => historyCipherOf(controlPlane),
    logger: logger.child({ component: 'history' }),
    restoredIn: join(config.dataRoot, 'raft'),
  });
  const apiServer = new ApiServer({
    controlPlane,
    config,
    database,
    projector,
    clock: systemClock,
    logger,
    randomBytes: (count) => randomBytes(count),
    usageDir: join(config.dataRoot, 'raft', 'usage'),
    outagePath: join(config.dataRoot, 'raft', 'outage.json'),
  });
  await apiServer.start();
  projector.start();
  logger.info({ nodeId: controlPlane.nodeId }, 'manager started');
  void startMemoryTrimming(processTimers, logger);
  await stopped;
  logger.info('manager stopping');
  setTimeout(() => {
    logger.error('manager did not stop in time');
    process.exit(1);
  }, STOP_MS).unref();
  await apiServer.stop();
  await projector.stop();
  await controlPlane.stop();
  await database.stop();
  await databaseStarted;
  logger.info('manager stopped');
  process.exit(0);
}

function createDatabase(config: ManagerConfig, logger: Logger): Database {
  return new Database({
    mode: config.databaseMode,
    url: config.databaseUrl,
    dataDir: config.postgresDir,
    runDir: config.postgresRunDir,
    ...(process.getuid?.() === 0 ? { runAs: NOBODY } : {}),
    logger: logger.child({ component: 'database' }),
  });
}

async function originOf(
  { start, dataRoot }: ManagerConfig,
  startupServer: StartupServer,
): Promise<ControlPlaneOptions['origin']> {
  switch (start.mode) {
    case 'init':
      return { kind: 'bootstrap' };
    case 'join':
      return { kind: 'join', peers: start.managers };
    case 'force':
      return { kind: 'forceNewCluster' };
    case 'restore': {
      const { header, data, history, source } = await startupServer.waitForBackup();
      await RestoredHistory.stage(join(dataRoot, 'raft'), header.logIndex, history);
      return { kind: 'restore', logIndex: header.logIndex, data, source };
    }
    case 'run':
      return { kind: 'restart' };
  }
}

async function openControlPlane(
  config: ManagerConfig,
  options: Pick<ControlPlaneOptions, 'origin'> & {
    readonly logger: Logger;
    readonly keyEncryptionKey: Uint8Array | undefined;
  },
): Promise<ControlPlane> {
  const { logger, origin, keyEncryptionKey } = options;
  return createControlPlane(
    defined({
      nodeDir: join(config.dataRoot, 'node'),
      raftDir: join(config.dataRoot, 'raft'),
      listen: listenAddress('listen-addr', config.listenAddr),
      advertiseAddr: config.advertiseAddr,
      apiUrl: apiUrl(config),
      onAddressChanged: (ip: string) => {
        config.advertiseIp = ip;
        return apiUrl(config);
      },
      origin,
      keyEncryptionKey,
      log: logger,
      readStackCopy: (packed) => unpackTexts(packed).whole,
      onFatal: (error) => {
        logger.fatal({ err: error }, 'control plane failed');
        process.exit(INVARIANT_EXIT_CODE);
      },
    }),
  );
}

main().catch((error: unknown) => {
  process.stderr.write(
    `${JSON.stringify({ level: 60, component: 'manager', msg: 'manager failed to start', reason: errorMessage(error) })}\n`,
  );
  process.exit(1);
});
