import type { Steps } from '@skep/kernel';
import type {
  AuditCursor,
  AutoscaleStatus,
  HeartbeatStatus,
  ManagerReport,
  Node,
  PreviewHealth,
  Secret,
  Service,
  SsoStatus,
} from '@skep/model';
import type { FloatingIpHookStatus } from '@skep/model/floating-ip';
import type { VaultCheck } from '@skep/model/vault';
import type { NodeLookup, QuorumLoss, ServiceSummary } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { Finding } from './finding.ts';

interface Sample<Name extends string> {
  readonly figures: Readonly<Partial<Record<Name, number | undefined>>>;
  readonly perSecond: { readonly cpuSecondsTotal?: number };
}

type HostFigure = 'cpus' | `${'memory' | 'disk'}${'' | 'Free'}Bytes` | 'files' | 'filesFree';

/** The result of the latest requests to a route. */
export interface RouteOutcome {
  readonly refusedPort?: number | undefined;
  readonly failingAtMs?: number | undefined;
  readonly wasServed?: boolean | undefined;
}

/** Connections that one node has denied recently; see `WireDenial`. */
export interface Denial {
  readonly serviceId: string;
  readonly rule: 'allow-from' | 'allow-to' | 'node-ports';
  readonly peer: string;
  readonly port: string;
  readonly count: number;
}

/** The latest measurements of the nodes. Undefined means unknown. */
export interface Usage {
  node(nodeId: string): Sample<HostFigure> | undefined;
  task(nodeId: string, taskId: string): Sample<'memoryBytes'> | undefined;
  route(routeId: string): RouteOutcome | undefined;
  denials?(nodeId: string): readonly Denial[] | undefined;
}

interface DnsProgramProbe {
  readonly program?: { readonly names: readonly string[]; readonly remedy: string } | undefined;
  readonly managers: readonly { nodeId: string; node: string; isInstalled: boolean }[];
  /** The managers that did not respond. */
  readonly missing: readonly { nodeId: string; node: string; reason: string }[];
}

/** What a manager knows in addition to the store. Only the leader knows all of it. */
export interface Observations {
  readonly isLeader: boolean;
  /** Present while this manager has no leader. */
  readonly quorumLoss?: QuorumLoss | undefined;
  readonly heartbeat?: HeartbeatStatus | undefined;
  readonly floatingIpHook?: FloatingIpHookStatus | undefined;
  readonly sso?: SsoStatus | undefined;
  /** The progress of each audit destination. */
  readonly auditForwarding?:
    | readonly (HeartbeatStatus &
        Pick<AuditCursor, 'lost'> & { name: string; pending?: number | undefined })[]
    | undefined;
  /** Returns undefined until this leader has checked a secret from Vault. */
  readonly vaultCheckOf?: (secret: Secret) => VaultCheck | undefined;
  /** Returns undefined until this leader follows the previews of a stack. */
  readonly previewHealthOf?: (stack: string) => PreviewHealth | undefined;
  readonly usage: Usage;
  readonly autoscalers?: readonly AutoscaleStatus[];
  readonly managers?: readonly ManagerReport[];
  readonly dnsProgram?: DnsProgramProbe | undefined;
  /** The results of TLS handshakes with the Docker API of each manager. */
  readonly dockerEndpoints?:
    | readonly { readonly node: string; readonly error?: string | undefined }[]
    | undefined;
  /** Returns the results of this leader's deliveries to a notification channel. */
  readonly deliveryOf?: (channel: string) => { readonly sentAtMs?: number; readonly error?: string };
}

export interface ServiceState {
  readonly service: Service;
  readonly summary: ServiceSummary;
}

/** The input of every check. */
export interface ClusterState extends Observations {
  readonly tx: ReadTx;
  readonly nowMs: number;
  readonly nodes: readonly Node[];
  readonly nodeOf: NodeLookup;
  readonly services: readonly ServiceState[];
  /** Returns undefined if the certificate cannot be parsed. */
  readonly expiryOf: (certificatePem: string) => number | undefined;
}

export interface CheckResult {
  /** The number of objects that were checked. It is 0 if the cluster does not use the feature. */
  readonly checked: number;
  readonly findings: readonly Finding[];
  /** Some objects were not checked, for a reason that another check reports. */
  readonly isIncomplete?: boolean;
  /** The keys of findings that can be neither confirmed nor ruled out now. Their alerts do not resolve. */
  readonly unsettled?: readonly string[];
}

/** A check that takes long in a large cluster runs in steps. */
export type Check = (state: ClusterState) => CheckResult | Steps<CheckResult>;
