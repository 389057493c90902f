import type { CertificateView, DomainView, ProxyNodeView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

import { withHealth, type SubjectHealth, type HealthState } from '../../live/health.ts';

type Styles = Readonly<Partial<Record<string, Omit<ViewState, 'label'>>>>;

const OK = { family: 'ok', glyph: 'running' } as const;
const PENDING = { family: 'go', glyph: 'starting' } as const;
const WARNING = { family: 'warn', glyph: 'attention' } as const;
const FAILED = { family: 'bad', glyph: 'failed' } as const;
const OFF = { family: 'off', glyph: 'stopped' } as const;

const CERTIFICATE: Styles = {
  valid: OK,
  pending: PENDING,
  expiring: WARNING,
  failed: FAILED,
  expired: FAILED,
};

const PROXY: Styles = {
  running: OK,
  failed: FAILED,
  unreachable: { family: 'bad', glyph: 'unknown' },
  excluded: OFF,
  idle: OFF,
};

const FLOATING_IP: Styles = {
  holding: OK,
  standby: { family: 'wait', glyph: 'running' },
  pending: PENDING,
  unhealthy: FAILED,
  unreachable: { family: 'bad', glyph: 'unknown' },
  drained: OFF,
  excluded: OFF,
};

/** A newer manager can report a state that this console does not know. It is shown as it is. */
function stateIn(group: string, styles: Styles, state: string): ViewState {
  const style = styles[state];
  return style === undefined
    ? { family: 'wait', glyph: 'unknown', label: 'domain.other', params: { state } }
    : { ...style, label: `${group}.${state}` };
}

export function certificateState({ state }: Pick<CertificateView, 'state'>): ViewState {
  return stateIn('certificate', CERTIFICATE, state);
}

export function proxyState({ state }: Pick<ProxyNodeView, 'state'>): ViewState {
  return stateIn('proxy', PROXY, state);
}

export function floatingIpState({ state }: { readonly state: string }): ViewState {
  return stateIn('floatingIp', FLOATING_IP, state);
}

export function usesCertificate({ route }: Pick<DomainView, 'route'>): boolean {
  return route.protocol !== 'passthrough' && route.certificate !== 'none';
}

const DOMAIN_STATES: Readonly<Partial<Record<string, ViewState>>> = {
  'domain.maintenance': { ...WARNING, label: 'domain.maintenance' },
  'domain.noTasks': { ...WARNING, label: 'domain.noTargets' },
  'domain.incoming': { ...PENDING, label: 'domain.pending' },
  'certificate.pending': { ...PENDING, label: 'domain.pending' },
};

/** The findings of a domain include those of its certificate and of the proxy. */
export function domainState(subject: SubjectHealth): HealthState {
  return withHealth(
    DOMAIN_STATES[subject.findings[0]?.code ?? ''] ?? { ...OK, label: 'domain.active' },
    subject,
  );
}
