'use client';

import type { NodeRow, ServiceRow } from '../../live/rows.ts';
import { KeysHere } from '../me/keys-here.tsx';
import { NodeDialog, type NodeVerb } from '../nodes/node-dialog.tsx';
import { ServiceDialog, type ServiceVerb } from '../services/service-dialogs.tsx';

/** A palette command that opens a dialog. */
export type PaletteWish =
  | { readonly verb: ServiceVerb; readonly service: ServiceRow }
  | { readonly verb: NodeVerb; readonly node: NodeRow }
  | 'keys';

interface WishDialogProps {
  readonly wish: PaletteWish;
  readonly onClose: () => void;
}

export function WishDialog({ wish, onClose }: WishDialogProps) {
  if (wish === 'keys') {
    return <KeysHere onClose={onClose} />;
  }
  return 'service' in wish ? (
    <ServiceDialog {...wish} onClose={onClose} />
  ) : (
    <NodeDialog {...wish} onClose={onClose} />
  );
}
