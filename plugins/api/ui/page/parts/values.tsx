/* The button that shows the values of variables, and hides them again. */
export function ShowValues({ isShown, onChange }: { isShown: boolean; onChange: (isShown: boolean) => void }) {
  return <button type="button" className="quiet" onClick={() => onChange(!isShown)}>{isShown ? "Hide values" : "Show values"}</button>;
}
