import { ProjectScreen } from '../../../features/projects/project-screen.tsx';

export default function ProjectPage() {
  return <ProjectScreen />;
}
