import type { RebalanceChoice } from '@skep/model/rebalance-label';

import type { MountRow } from './mount-rows.ts';
import type { NetworkRow } from './network-rows.ts';
import type { OptionErrorCode } from './option-text.ts';
import type { RouteError, RouteRow } from './route-rows.ts';
import { optionValues, type OptionValues } from './spec-options.ts';
import type { VariableError, VariableRow } from './variable-rows.ts';

export interface PortRow {
  readonly published: string;
  readonly target: string;
  readonly protocol: 'tcp' | 'udp';
  readonly mode: 'ingress' | 'host';
  /** The bind address of a host-mode port. The form preserves it. */
  readonly hostIp?: string | undefined;
}

export interface PayloadRow {
  readonly id: string;
  readonly name: string;
  readonly target: string;
  /** The owner and mode of the file, unless they are the defaults. The form preserves them. */
  readonly access?: { readonly uid: string; readonly gid: string; readonly mode: number };
  /** A new value of the secret. It is never stored in a draft. */
  readonly value?: string;
}

/** The state of the deploy form. Fields are strings, so that partial input is never lost or normalized. */
export interface ServiceForm extends OptionValues {
  readonly image: string;
  readonly name: string;
  readonly mode: 'replicated' | 'global' | 'job';
  readonly replicas: number;
  /** The cron expression and time zone of a job, which `labels` does not list. */
  readonly schedule: string;
  readonly timeZone: string;
  /** The route labels, which `labels` does not list. */
  readonly routes: readonly RouteRow[];
  readonly ports: readonly PortRow[];
  readonly env: readonly VariableRow[];
  readonly cpuReserved: string;
  readonly memoryReserved: string;
  readonly cpuLimit: string;
  readonly memoryLimit: string;
  readonly networks: readonly NetworkRow[];
  readonly peerDiscovery: boolean;
  readonly mounts: readonly MountRow[];
  readonly secrets: readonly PayloadRow[];
  readonly configs: readonly PayloadRow[];
  readonly constraints: string;
  readonly atMostOnce: boolean;
  readonly rebalance: RebalanceChoice;
  /** A shell command, or Docker's `Test` list as JSON. */
  readonly healthCommand: string;
  readonly command: string;
  readonly args: string;
  readonly user: string;
  readonly restart: 'any' | 'on-failure' | 'none';
  readonly labels: string;
  /** The parts of the spec that have no field, as JSON. */
  readonly other: string;
}

export const EMPTY_FORM: ServiceForm = {
  ...optionValues(() => ''),
  image: '',
  name: '',
  mode: 'replicated',
  replicas: 1,
  schedule: '',
  timeZone: '',
  routes: [],
  ports: [],
  env: [],
  cpuReserved: '',
  memoryReserved: '',
  cpuLimit: '',
  memoryLimit: '',
  networks: [],
  peerDiscovery: false,
  mounts: [],
  secrets: [],
  configs: [],
  constraints: '',
  atMostOnce: false,
  rebalance: 'default',
  healthCommand: '',
  command: '',
  args: '',
  user: '',
  restart: 'any',
  labels: '',
  other: '',
};

export type FormField = keyof ServiceForm;

/** A validation error. `code` is a message key. */
export interface FormError {
  readonly field: FormField;
  readonly code:
    | 'missing'
    | 'bytes'
    | 'cpus'
    | 'port'
    | 'target'
    | 'fileMode'
    | 'secretValue'
    | VariableError['code']
    | 'labelLine'
    | 'routeLabel'
    | RouteError['code']
    | OptionErrorCode
    | 'json'
    | 'ownField';
  readonly detail: string;
  /** For an error in `routes`, the label of the invalid value. */
  readonly label?: string;
}

/** Derives a valid service name from the last path segment of an image, without the tag. */
export function nameFromImage(image: string): string {
  const path = image.trim().replace(/@.*$/, '');
  const last = path.slice(path.lastIndexOf('/') + 1).replace(/:.*$/, '');
  return last
    .replace(/[^a-zA-Z0-9-_.]+/g, '-')
    .replace(/^[-_.]+|[-_.]+$/g, '')
    .slice(0, 63);
}
