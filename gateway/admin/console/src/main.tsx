import { render } from 'preact'
import { ReturnPage } from './dialogs/SignIn'
import { App } from './frame/App'
import { watchKeys } from './frame/keys'
import { startClock } from './state/live'
import { applyTheme } from './state/preferences'
import { watchLinks } from './state/route'

applyTheme()
startClock()
watchLinks()
watchKeys()
const issuer = /^\/signin\/([\w-]+)$/.exec(location.pathname)?.[1]
render(issuer ? <ReturnPage issuer={issuer} /> : <App />, document.getElementById('console')!)
