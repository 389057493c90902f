import { createReadStream, statSync } from 'node:fs';
import type { Readable } from 'node:stream';

import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { parseBuildTimeout } from '../../flags/build.ts';
import { print, printRaw } from '../../terminal/output.ts';
import type { BuildLine } from '../build/build.ts';
import { uploadToCluster, usesCluster } from '../build/cluster-build.ts';
import type { Command } from '../command.ts';

interface LoadOptions {
  readonly input?: string;
  readonly node?: string;
  readonly timeout?: string;
  readonly quiet?: boolean;
}

/** Registers `swarm image load`, which puts an image on one node. The others pull it from there. */
export function registerImageLoad(image: Command): void {
  image
    .command('load')
    .description('load images from a "docker save" archive or an OCI layout archive')
    .examples('swarm image load --input shop.tar', 'swarm image load --node worker-1 --input shop.tar.gz')
    .option('-i, --input <path>', 'archive to read, optionally compressed (default: stdin)')
    .option(
      '--node <name>',
      'node to load on (default: this host, or the default build node of a remote manager)',
    )
    .option('--timeout <duration>', 'with --node or a remote manager: time limit of the upload (default: 1h)')
    .option('-q, --quiet', 'suppress progress output')
    .handle<LoadOptions>(async ({ connection, options }) => {
      const { node, input, timeout } = options;
      if (!usesCluster(connection, node)) {
        if (timeout !== undefined) {
          throw new SwarmError(
            'invalid_argument',
            '--timeout requires --node or a remote manager; for this host, use --node self',
          );
        }
        await loadOnHost(connection, openArchive(input));
        return;
      }
      const placement = { node, timeoutMs: parseBuildTimeout('--timeout', timeout) };
      const job = { placement, isQuiet: options.quiet === true, onOutput: (): void => undefined };
      for (const { id, tags } of (await uploadToCluster(connection, openArchive(input), job)).images) {
        print(
          tags.length === 0 ? `Loaded image ID: ${id}` : tags.map((tag) => `Loaded image: ${tag}`).join('\n'),
        );
      }
    });
}

function openArchive(path: string | undefined): Readable {
  if (path === undefined) {
    if (process.stdin.isTTY) {
      throw new SwarmError(
        'invalid_argument',
        'specify an archive with --input, or pipe one: docker save shop:2 | swarm image load',
      );
    }
    return process.stdin;
  }
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== false) {
    throw new SwarmError('invalid_argument', `--input ${path} is not a file`);
  }
  return createReadStream(path);
}

async function loadOnHost(connection: Connection, archive: Readable): Promise<void> {
  const lines = await connection.engineStream('/images/load?quiet=1', archive);
  for await (const { stream = '', errorDetail } of lines as AsyncIterable<BuildLine>) {
    if (errorDetail !== undefined) {
      throw new SwarmError('failed_precondition', errorDetail.message);
    }
    printRaw(stream);
  }
}
