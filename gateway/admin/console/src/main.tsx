import { render } from 'preact'
import { App } from './frame/App'
import { watchKeys } from './frame/keys'
import { startClock } from './state/live'
import { applyTheme } from './state/preferences'
import { watchLinks } from './state/route'

applyTheme()
startClock()
watchLinks()
watchKeys()
render(<App />, document.getElementById('console')!)
