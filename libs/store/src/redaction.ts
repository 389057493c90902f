import { defined } from '@skep/kernel';
import type { BackupPlan, BackupRecord, Cluster, SilenceMatcher } from '@skep/model';

import type { Kind, ObjectOf } from './objects.ts';

/** What a reader may see. */
export interface Sight {
  canSee(name: string): boolean;
  canSeeStack(name: string): boolean;
  canSeeHost(host: string): boolean;
}

function canSeeMatcher({ kind, subject, stack }: SilenceMatcher, sight: Sight): boolean {
  const isHost = kind === 'domain' || kind === 'certificate';
  const isSubjectVisible = (name: string): boolean =>
    isHost
      ? sight.canSeeHost(name.split('/')[0] ?? '')
      : kind === 'node' || sight.canSee(name) || sight.canSeeStack(name);
  return (
    (stack === undefined || sight.canSeeStack(stack)) && (subject === undefined || isSubjectVisible(subject))
  );
}

function redactCluster(cluster: Cluster, sight: Sight): Cluster {
  const { rebalance, silences, notificationChannels } = cluster;
  const run = rebalance?.run;
  return defined({
    ...cluster,
    rebalance:
      rebalance &&
      defined({
        ...rebalance,
        run: run && { ...run, moves: run.moves.filter(({ service }) => sight.canSee(service)) },
        failures: [],
      }),
    silences: silences?.filter(({ match }) => canSeeMatcher(match, sight)),
    notificationChannels: notificationChannels?.flatMap((channel) => {
      const stacks = channel.stacks?.filter((stack) => sight.canSeeStack(stack));
      return stacks?.length === 0 && channel.stacks?.length !== 0 ? [] : defined({ ...channel, stacks });
    }),
  });
}

const OTHER_PROJECT_ERROR = 'the backup of another project failed';

/** Hides an error that names one of the `hidden` volumes or images. */
function redactError(error: string | undefined, hidden: readonly string[]): string | undefined {
  return hidden.some((name) => error?.includes(name)) ? OTHER_PROJECT_ERROR : error;
}

function redactBackup(backup: BackupRecord, sight: Sight): BackupRecord {
  const { volumes, skippedVolumes, drill, keptForShrunk } = backup;
  const hidden = [...(volumes ?? []), ...(skippedVolumes ?? [])]
    .filter((volume) => {
      const stack = 'stack' in volume ? volume.stack : undefined;
      return !(stack === undefined ? sight.canSee(volume.name) : sight.canSeeStack(stack));
    })
    .map(({ name }) => name);
  const isShown = ({ name }: { readonly name: string }): boolean => !hidden.includes(name);
  return defined({
    ...backup,
    volumes: volumes?.filter(isShown),
    skippedVolumes: skippedVolumes?.filter(isShown),
    onlyVolumes: backup.onlyVolumes?.filter((name) => sight.canSee(name)),
    keptForShrunk: keptForShrunk?.filter((name) => sight.canSee(name)),
    drill: drill && { ...drill, volumes: drill.volumes.filter(isShown) },
    // The name of an image does not show which projects use it.
    images: undefined,
    expiredBackups: undefined,
    error: redactError(backup.error, hidden),
  });
}

function redactPlan(plan: BackupPlan, sight: Sight): BackupPlan {
  const { stacks, lastDrill } = plan;
  return defined({
    ...plan,
    stacks: stacks?.filter(({ stack }) => sight.canSeeStack(stack)),
    // Its error names the volumes that failed.
    lastDrill: lastDrill && defined({ ...lastDrill, error: undefined }),
  });
}

const REDACTIONS: { readonly [K in Kind]?: (object: ObjectOf[K], sight: Sight) => ObjectOf[K] } = {
  cluster: redactCluster,
  backup: redactBackup,
  backupPlan: redactPlan,
};

export const hasRedaction = (kind: Kind): boolean => kind in REDACTIONS;

/** Removes the parts of a cluster object that are about projects that the reader may not see. */
export function redact<K extends Kind>(kind: K, object: ObjectOf[K], sight: Sight): ObjectOf[K] {
  return REDACTIONS[kind]?.(object, sight) ?? object;
}
