// Package review takes the steps of a merge request for the command, the pages and the HTTP API. Package mergerequest has the records and
// the rules. This package has the order of the checks, signatures and deliveries. It prints nothing.
//
// Get a [Participant] from [InClone] or [OnServer]. Each step has two phases, so that a person can confirm it in between. A method of the
// participant checks the step and writes nothing. Run then signs and delivers it, and returns a [Report].
//
//	step, err := participant.Comment(ctx, 7, "Why this price?", "shop.item[tea]")
//	report, err := step.Run(ctx)
//
// The entrances differ only in these points:
//
//	                       command                  pages      API
//	conflicts              stay open in the clone   choices    refused
//	the producer is away   the entry waits          it waits   it is refused
//	a merge that waits     is an error              Waits      Waits
package review
