// The console imports this directory, so it must not load zod.
import type { Result } from '@skep/kernel/errors';

import type { HostPermission } from '../base/host-requirement.ts';

export type LabelTarget = 'service' | 'container' | 'volume' | 'secret' | 'config' | 'network' | 'node';

export interface ValueType<T> {
  /** Selects the placeholder of the flag, and the YAML forms under `x-skep`. */
  readonly kind:
    | 'text'
    | 'boolean'
    | 'choice'
    | 'count'
    | 'usage'
    | 'bytes'
    | 'duration'
    | 'list'
    | 'command';
  /** Describes the valid values, such as "a duration from 1s to 7d". */
  readonly expected: string;
  /** The values that editors offer. */
  readonly words?: readonly string[];
  readonly parse: (text: string) => Result<T>;
  /** Converts the items of a YAML list to the text of the label. If absent, they are joined with commas. */
  readonly join?: (items: readonly string[]) => string;
}

export interface SettingOptions {
  readonly default?: string;
  /** The objects on which the label has an effect. If absent, only services. */
  readonly on?: readonly LabelTarget[];
  /** Required in addition to the permission to change the object. */
  readonly permission?: HostPermission;
  /** It limits access or traffic. It stays through deploys and rollbacks until someone removes it explicitly. */
  readonly isRestriction?: true;
  /** The restriction of a route that this setting configures, and with which it stays. */
  readonly optionOf?: string;
  /** The value is masked like an environment variable. */
  readonly isSensitive?: true;
  /** Adding or removing the label can replace the tasks. */
  readonly replacesTasks?: true;
  /** The mistakes that only cause a warning, because a released version accepted them. */
  readonly tolerates?: 'placement' | 'all';
  /** For a label that has further labels below it: the key of its value under `x-skep`. */
  readonly valueKey?: string;
  /** Names the plan's messages in `libs/reasons`. If absent, plans use general ones. */
  readonly effect?:
    | 'imageWatch'
    | 'beforeBackup'
    | 'afterBackup'
    | 'failover'
    | 'standbys'
    | 'maxLag'
    | 'volumeSize';
  /** The Compose key from which a deploy sets the label. Such a setting has no flag and no message in plans. */
  readonly composeKey?: string;
}

export interface Setting<T = unknown> extends SettingOptions {
  readonly type: ValueType<T>;
  /** A phrase in the style of CLI help. `help.ts` has the French. */
  readonly help: string;
}

export const targetsOf = ({ on }: Setting): readonly LabelTarget[] => on ?? ['service'];
