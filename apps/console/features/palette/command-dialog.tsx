'use client';

import type { NodeRow, ServiceRow } from '../../live/rows.ts';
import { ShortcutsDialog } from '../me/shortcuts-dialog.tsx';
import { NodeDialog, type NodeAction } from '../nodes/node-dialog.tsx';
import { ServiceDialog, type ServiceAction } from '../services/service-dialogs.tsx';

/** A palette command that opens a dialog. */
export type PaletteCommand =
  | { readonly verb: ServiceAction; readonly service: ServiceRow }
  | { readonly verb: NodeAction; readonly node: NodeRow }
  | 'keys';

interface CommandDialogProps {
  readonly command: PaletteCommand;
  readonly onClose: () => void;
}

export function CommandDialog({ command, onClose }: CommandDialogProps) {
  if (command === 'keys') {
    return <ShortcutsDialog onClose={onClose} />;
  }
  return 'service' in command ? (
    <ServiceDialog {...command} onClose={onClose} />
  ) : (
    <NodeDialog {...command} onClose={onClose} />
  );
}
