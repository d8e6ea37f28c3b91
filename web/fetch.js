// node fetch.js: downloads what the build needs from npm, so that ./dev does not compile for minutes and then fail.
import { installPackages } from "./bundle.js";

installPackages();
