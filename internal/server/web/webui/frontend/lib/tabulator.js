// The parts of Tabulator that the grid uses.
import "tabulator-tables/dist/css/tabulator_simple.css";
export {
  EditModule, FormatModule, InteractionModule, KeybindingsModule, ResizeColumnsModule, ResizeTableModule, SelectRangeModule, Tabulator,
  FrozenColumnsModule, // SelectRangeModule needs it
} from "tabulator-tables";
