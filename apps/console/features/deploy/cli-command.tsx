'use client';

import type { ServiceSpec } from '@skep/model';

import { CliEquivalent } from '../../ui/controls/cli-equivalent.tsx';
import { serviceCreateCommand } from './create-command.ts';

/** Shows the `swarm service create` command of a spec. */
export function CliCommand({ spec }: { readonly spec: ServiceSpec }) {
  return <CliEquivalent command={serviceCreateCommand(spec)} />;
}
