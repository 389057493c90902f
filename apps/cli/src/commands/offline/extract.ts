import { once } from 'node:events';

import { SwarmError } from '@skep/kernel';

import { note, noteWarnings } from '../../terminal/output.ts';
import { ByteProgress } from '../../wait/byte-progress.ts';
import type { Command } from '../command.ts';
import { addSourceOptions, chooseCluster, openDestination, type SourceFlags } from './open-destination.ts';
import { writeNewFile } from './output-file.ts';
import { treeToTar } from './tree-tar.ts';

const PROGRESS_INTERVAL_MS = 200;

interface ExtractOptions extends SourceFlags {
  readonly output?: string;
  readonly from?: string;
  readonly node?: string;
  readonly sparse?: boolean;
  readonly quiet?: boolean;
}

/** Registers `swarm backup extract`. */
export function registerExtract(backup: Command): void {
  const command = backup
    .command('extract <volume>')
    .description('extract a volume or data directory from a backup as a tar archive, without a cluster')
    .examples(
      'swarm backup extract shop_data --directory /mnt/backups -o shop_data.tar',
      'swarm backup extract /srv/shop/data --s3 https://s3.example.com --bucket skep --access-key AKIA... -o data.tar',
    )
    .option('-o, --output <path>', 'write to a new file (default: stdout)')
    .option('--from <backup>', 'backup to read (default: the one with the newest data)')
    .option('--node <name>', 'node that had the volume, if several volumes have this name')
    .option('--sparse', 'store sparse files without their holes, in the format of GNU tar');
  addSourceOptions(command)
    .option('--passphrase-file <file>', 'read the passphrase from a file (default: prompt, or read stdin)')
    .option('-q, --quiet', 'suppress progress output')
    .action(extract);
}

async function extract(volume: string, options: ExtractOptions): Promise<void> {
  const { output = '-', from, node, sparse = false, quiet = false } = options;
  if (output === '-' && process.stdout.isTTY) {
    throw new SwarmError(
      'invalid_argument',
      'cannot write a tar archive to a terminal; use --output, or redirect stdout',
    );
  }
  const { reader } = await openDestination(options, { needsPassphrase: true });
  const cluster = await chooseCluster(reader, { id: options.cluster, backup: from });
  const { copy, warnings } = await cluster.findVolume({
    name: volume.replace(/\/+$/, ''),
    backup: from,
    node,
  });
  noteWarnings(warnings);
  const title = `${copy.name} of ${copy.node} from ${copy.backup}`;
  const tar = cluster.readVolume(copy, (tree) => treeToTar(tree, sparse));
  const content = quiet ? tar : withProgress(tar, `extracting ${title}`);
  await (output === '-' ? writeToStdout(content) : writeNewFile(output, content));
  if (!quiet) {
    note(`Extracted ${title}.`);
  }
}

async function writeToStdout(content: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const chunk of content) {
    if (!process.stdout.write(chunk)) {
      await once(process.stdout, 'drain');
    }
  }
}

async function* withProgress(
  content: AsyncIterable<Uint8Array>,
  title: string,
): AsyncGenerator<Uint8Array, void, void> {
  const progress = new ByteProgress(true);
  let [bytes, shownAtMs] = [0, performance.now()];
  try {
    for await (const chunk of content) {
      yield chunk;
      bytes += chunk.length;
      if (performance.now() - shownAtMs > PROGRESS_INTERVAL_MS) {
        shownAtMs = performance.now();
        progress.show({ title, bytes });
      }
    }
  } finally {
    progress.line.clear();
  }
}
