import { Crown } from 'lucide-react';

export function LeaderMark({ label }: { readonly label: string }) {
  return <Crown size={13} strokeWidth={1.75} className="shrink-0 text-muted" role="img" aria-label={label} />;
}
