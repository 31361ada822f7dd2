/** The entry of the dashboard (docs/guides/dashboard.md). */
import { render } from 'preact';
import { start } from './api/index.ts';
import { App } from './shell/app.tsx';
import { currentRoute } from './shell/outlet.tsx';
import { applyTheme } from './ui/theme.ts';
import { followLinks } from './ui/location.ts';
import 'uplot/dist/uPlot.min.css';
import './style/tokens.css';
import './style/base.css';
import './style/controls.css';
import './style/components.css';
import './style/shell.css';
import './style/views.css';
import './style/tools.css';
import './style/lists.css';

applyTheme();
followLinks();
start();
// The code of the first view loads while the page connects.
currentRoute();
render(<App />, document.getElementById('app') ?? document.body);
