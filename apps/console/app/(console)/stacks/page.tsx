import { StacksRedirect } from '../../../features/overview/redirects.ts';

export default function StacksPage() {
  return <StacksRedirect />;
}
