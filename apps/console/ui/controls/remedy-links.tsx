'use client';

import Link from 'next/link';

import { consoleRemedies } from '@skep/reasons/remedies';

export function RemedyLinks({ text }: { readonly text: string }) {
  return consoleRemedies(text).map((part, at) =>
    typeof part === 'string' ? (
      part
    ) : (
      <Link key={at} href={part.href} prefetch={false} title={part.command} className="link font-medium">
        {part.label}
      </Link>
    ),
  );
}
