import { BackupsScreen } from '../../../../features/backups/backups-screen.tsx';

export default function BackupsPage() {
  return <BackupsScreen />;
}
