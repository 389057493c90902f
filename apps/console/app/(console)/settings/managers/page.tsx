import { ManagersScreen } from '../../../../features/managers/managers-screen.tsx';

export default function ManagersPage() {
  return <ManagersScreen />;
}
