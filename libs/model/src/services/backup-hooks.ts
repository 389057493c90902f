import { defined, unwrap } from '@skep/kernel';

import type { Labels } from '../base/meta.ts';
import { readSetting } from '../settings/labels.ts';

const withoutEmpty = (labels: Labels): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([, text]) => text.trim() !== ''));

/** The `skep.backup.*` labels of a service or container. */
export interface BackupHookSettings {
  readonly before?: string[];
  readonly after?: string[];
  /** The timeout of each command. */
  readonly timeoutMs: number;
  /** How long the containers may stay frozen. Absent when the label is not set. */
  readonly freezeTimeoutMs?: number;
}

/** Parses the backup labels. An empty value counts as absent. @throws SwarmError `invalid_argument` that names the label. */
export function parseBackupHooks(all: Labels = {}): BackupHookSettings {
  const labels = withoutEmpty(all);
  const freezeTimeoutMs = unwrap(readSetting(labels, 'skep.backup.freeze-timeout'));
  return defined({
    before: unwrap(readSetting(labels, 'skep.backup.before')),
    after: unwrap(readSetting(labels, 'skep.backup.after')),
    timeoutMs: unwrap(readSetting(labels, 'skep.backup.timeout')),
    freezeTimeoutMs: 'skep.backup.freeze-timeout' in labels ? freezeTimeoutMs : undefined,
  });
}

/** The command that a restore drill runs on the restored data of a service. */
export interface BackupCheck {
  readonly command: string[];
  readonly timeoutMs: number;
}

/** Separate from the hooks, so that an invalid check fails no backup. Throws like {@link parseBackupHooks}. */
export function parseBackupCheck(labels: Labels): BackupCheck | undefined {
  const command = unwrap(readSetting(labels, 'skep.backup.check'));
  return command && { command, timeoutMs: unwrap(readSetting(withoutEmpty(labels), 'skep.backup.timeout')) };
}
