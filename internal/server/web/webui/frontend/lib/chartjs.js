// The parts of Chart.js that the charts use, with Luxon for their time axes.
import { BarController, BarElement, CategoryScale, Chart, LinearScale, LineController, LineElement, PointElement, TimeScale, Tooltip } from "chart.js";
import "chartjs-adapter-luxon";

Chart.register(BarController, BarElement, CategoryScale, LinearScale, LineController, LineElement, PointElement, TimeScale, Tooltip);

export { Chart };
