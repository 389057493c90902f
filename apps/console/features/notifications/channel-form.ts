import type { BodyOf, NotificationChannelView } from '@skep/contract';

type Body = BodyOf<'putNotificationChannel'>;
type Kind = NonNullable<Body['kinds']>[number];

export const CHANNEL_TYPES = ['slack', 'discord', 'json', 'email'] as const;
export const SECURITY_MODES = ['starttls', 'tls', 'none'] as const;
export const SEVERITIES = ['info', 'warning', 'error'] as const;
export const KINDS = ['service', 'rollout', 'node', 'manager', 'backup', 'certificate', 'disk'] as const;
const PORTS: Readonly<Record<(typeof SECURITY_MODES)[number], string>> = {
  starttls: '587',
  tls: '465',
  none: '25',
};

export interface ChannelForm {
  readonly name: string;
  readonly form: (typeof CHANNEL_TYPES)[number];
  readonly url: string;
  readonly signingKey: string;
  readonly host: string;
  readonly port: string;
  readonly security: (typeof SECURITY_MODES)[number];
  readonly username: string;
  readonly password: string;
  readonly from: string;
  readonly to: string;
  readonly minSeverity: (typeof SEVERITIES)[number];
  readonly language: 'en' | 'fr';
  /** Empty means all kinds. */
  readonly kinds: readonly Kind[];
  readonly stacks: string;
}

type Mail = Pick<ChannelForm, 'host' | 'port' | 'security' | 'username' | 'from' | 'to'>;

const NO_MAIL: Mail = {
  host: '',
  port: PORTS.starttls,
  security: 'starttls',
  username: '',
  from: '',
  to: '',
};

function mailOf(destination: Extract<NotificationChannelView['destination'], { type: 'email' }>): Mail {
  const { host, port, security, username = '', from, to } = destination;
  return { host, port: String(port), security, username, from, to: to.join(', ') };
}

/** Returns the form state of a channel, or the defaults. */
export function formOf(channel: NotificationChannelView | undefined, language: 'en' | 'fr'): ChannelForm {
  const destination = channel?.destination;
  return {
    name: channel?.name ?? '',
    form:
      destination?.type === 'webhook' ? destination.format : destination === undefined ? 'slack' : 'email',
    url: '',
    signingKey: '',
    password: '',
    ...(destination?.type === 'email' ? mailOf(destination) : NO_MAIL),
    minSeverity: channel?.minSeverity ?? 'warning',
    language: channel?.language ?? language,
    kinds: channel?.kinds ?? [],
    stacks: channel?.stacks?.join(', ') ?? '',
  };
}

/** Changes the security mode and its default port. A custom port is kept. */
export function withSecurity(form: ChannelForm, security: ChannelForm['security']): ChannelForm {
  return { ...form, security, port: form.port === PORTS[form.security] ? PORTS[security] : form.port };
}

/** Returns the message key for the first required field that is empty. */
export function firstMissingField(
  form: ChannelForm,
  channel: NotificationChannelView | undefined,
): 'nameMissing' | 'urlMissing' | 'mailMissing' | undefined {
  if (form.name.trim() === '') {
    return 'nameMissing';
  }
  if (form.form === 'email') {
    return [form.host, form.from, form.to].some((text) => text.trim() === '') ? 'mailMissing' : undefined;
  }
  return form.url.trim() === '' && channel?.destination.type !== 'webhook' ? 'urlMissing' : undefined;
}

const splitList = (text: string): string[] => text.split(/[\s,;]+/).filter((word) => word !== '');

/** Builds the request body. Empty secrets keep their stored values. Only the CLI can set the CA certificate. */
export function bodyOf(form: ChannelForm, channel: NotificationChannelView | undefined): Body {
  const { minSeverity, language, kinds } = form;
  const stacks = splitList(form.stacks);
  const optional = (name: string, text: string) => (text.trim() === '' ? {} : { [name]: text.trim() });
  const caPem = channel?.destination.caPem;
  const trust = caPem === undefined ? {} : { caPem };
  const destination: Body['destination'] =
    form.form === 'email'
      ? {
          type: 'email',
          host: form.host.trim(),
          port: Number(form.port),
          security: form.security,
          from: form.from.trim(),
          to: splitList(form.to),
          ...optional('username', form.username),
          ...(form.password === '' ? {} : { password: form.password }),
          ...trust,
        }
      : {
          type: 'webhook',
          format: form.form,
          ...optional('url', form.url),
          ...optional('signingKey', form.signingKey),
          ...trust,
        };
  return {
    destination,
    minSeverity,
    language,
    ...(kinds.length === 0 ? {} : { kinds: [...kinds] }),
    ...(stacks.length === 0 ? {} : { stacks }),
  };
}
