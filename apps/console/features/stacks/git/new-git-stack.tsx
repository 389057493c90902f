'use client';

import { useRouter } from 'next/navigation';

import { routes } from '../../../navigation/routes.ts';
import { GitSetup } from './git-setup.tsx';

export function NewGitStack() {
  const router = useRouter();
  return <GitSetup onDone={(name) => router.push(routes.stack({ name }))} />;
}
