import type { ReactNode } from 'react';

import { Logo } from '../../ui/status/slot-bar.tsx';

interface AuthLayoutProps {
  readonly title: string;
  readonly description?: ReactNode;
  readonly children: ReactNode;
}

export function AuthLayout({ title, description, children }: AuthLayoutProps) {
  return (
    <main className="flex min-h-dvh items-start justify-center px-4 pt-10 pb-8 sm:pt-[14vh]">
      <div className="w-full max-w-md">
        <div className="mb-6 flex items-center gap-3 sm:justify-center">
          <Logo size={32} />
          <span className="text-lg font-semibold tracking-[-0.01em]">Skep</span>
        </div>
        <div className="border-line sm:rounded-lg sm:border sm:bg-surface sm:p-8">
          <h1 tabIndex={-1} className="text-lg font-semibold tracking-[-0.01em]">
            {title}
          </h1>
          {description === undefined ? null : <p className="mt-1 break-words text-muted">{description}</p>}
          <div className="mt-5 space-y-4">{children}</div>
        </div>
      </div>
    </main>
  );
}

/** Renders a name within the description. */
export const strong = (name: ReactNode) => <strong className="font-medium text-text">{name}</strong>;
