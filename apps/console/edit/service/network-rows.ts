import type { ServiceSpec } from '@skep/model';

type Attachment = NonNullable<ServiceSpec['task']['networks']>[number];

export interface NetworkRow {
  readonly name: string;
  /** DNS names, separated by commas or spaces. */
  readonly aliases?: string;
  /** The other settings of the attachment. The form preserves them. */
  readonly settings?: Omit<Attachment, 'target' | 'aliases'>;
}

export function attachmentOf({ name, aliases = '', settings }: NetworkRow): Attachment {
  const names = aliases.split(/[\s,]+/).filter((alias) => alias !== '');
  return { target: name, ...(names.length === 0 ? {} : { aliases: names }), ...settings };
}

export function networkRowOf(
  { target, aliases = [], ...settings }: Attachment,
  networkName: (target: string) => string,
): NetworkRow {
  return {
    name: networkName(target),
    ...(aliases.length === 0 ? {} : { aliases: aliases.join(', ') }),
    ...(Object.keys(settings).length === 0 ? {} : { settings }),
  };
}
