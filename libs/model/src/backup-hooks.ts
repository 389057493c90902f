import { SwarmError, defined, parseDurationMs, tryParseJson } from '@skep/kernel';
import { z } from 'zod';

import type { Labels } from './meta.ts';

const BEFORE_LABEL = 'skep.backup.before';
const AFTER_LABEL = 'skep.backup.after';
const CHECK_LABEL = 'skep.backup.check';
const TIMEOUT_LABEL = 'skep.backup.timeout';
const FREEZE_TIMEOUT_LABEL = 'skep.backup.freeze-timeout';

const DEFAULT_TIMEOUT_MS = 3_600_000;
/** Well below the longest delay that a timer supports. */
const TIMEOUT_MAX_MS = 7 * 86_400_000;

const Command = z.array(z.string()).min(1).max(1024);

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
export function parseBackupHooks(labels: Labels = {}): BackupHookSettings {
  const before = parseCommand(labels, BEFORE_LABEL);
  const after = parseCommand(labels, AFTER_LABEL);
  const freezeTimeoutMs = parseTimeout(labels, FREEZE_TIMEOUT_LABEL);
  const timeoutMs = parseTimeout(labels, TIMEOUT_LABEL) ?? DEFAULT_TIMEOUT_MS;
  return defined({ before, after, timeoutMs, freezeTimeoutMs });
}

/** The command that a restore drill runs on the restored data of a service. */
export interface BackupCheck {
  readonly command: string[];
  readonly timeoutMs: number;
}

/** Separate from the hooks, so that an invalid check fails no backup. Throws like {@link parseBackupHooks}. */
export function parseBackupCheck(labels: Labels): BackupCheck | undefined {
  const command = parseCommand(labels, CHECK_LABEL);
  return command && { command, timeoutMs: parseTimeout(labels, TIMEOUT_LABEL) ?? DEFAULT_TIMEOUT_MS };
}

function parseCommand(labels: Labels, label: string): string[] | undefined {
  const text = labels[label]?.trim() ?? '';
  if (text === '') {
    return undefined;
  }
  const command = Command.safeParse(tryParseJson(text));
  if (command.success && command.data[0] !== '') {
    return command.data;
  }
  // A shell command can start with the test command, as in `[ -f x ] && dump`.
  if (text.startsWith('[') && (!/^\[\[?\s/.test(text) || /^\[\s*(?:\]|"[^"]*"\s*,)/.test(text))) {
    throw new SwarmError(
      'invalid_argument',
      `label ${label}: must be a shell command or a JSON array of strings, such as ["redis-cli", "save"]`,
    );
  }
  return ['/bin/sh', '-c', text];
}

function parseTimeout(labels: Labels, label: string): number | undefined {
  const text = labels[label]?.trim() ?? '';
  if (text === '') {
    return undefined;
  }
  const duration = parseDurationMs(text);
  if (!duration.ok || duration.value < 1 || duration.value > TIMEOUT_MAX_MS) {
    throw new SwarmError(
      'invalid_argument',
      `label ${label}: "${text}" must be a duration between 1ms and 7d, such as 90s or 10m`,
    );
  }
  return Math.round(duration.value);
}
