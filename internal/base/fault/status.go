package fault

import (
	"cmp"
	"context"
	"errors"
	"net/http"
)

// A Class is a group of codes: the first four characters that they share. As an error it is a target for [errors.Is], which
// matches every error of the class.
type Class string

// The classes.
const (
	ClassUsage        Class = "AG01"
	ClassNotFound     Class = "AG02"
	ClassSource       Class = "AG03"
	ClassRefused      Class = "AG04"
	ClassDenied       Class = "AG05"
	ClassVerification Class = "AG06"
	ClassConflict     Class = "AG07"
	ClassNetwork      Class = "AG08"
	ClassLocal        Class = "AG09"
)

func (c Class) Error() string { return "an error of class " + string(c) }

// ClassOf returns the class of a code, or "" if the text is too short to be a code.
func ClassOf(code string) Class {
	if len(code) < len(ClassUsage) {
		return ""
	}
	return Class(code[:len(ClassUsage)])
}

// A Code is a target for [errors.Is] that matches the errors with one code.
type Code string

func (c Code) Error() string { return "error " + string(c) }

// matches tells whether an error with a code matches a target of errors.Is.
func matches(code string, target error) bool {
	return target == Code(code) || target == ClassOf(code)
}

// Status is how an error appears at each interface.
type Status struct {
	Exit     int    // exit status of the command
	HTTP     int    // status of the API, the pages, WebDAV and Git
	SQLState string // at the PostgreSQL port
}

// Internal is the status of an error without a known code.
var Internal = Status{70, http.StatusInternalServerError, "XX000"}

// statuses has an entry for each class, and for each code that differs from its class. A zero field is that of the class.
var statuses = map[error]Status{
	ClassUsage:        {2, http.StatusBadRequest, "22023"},
	ClassNotFound:     {3, http.StatusNotFound, "3D000"},
	ClassSource:       {7, http.StatusUnprocessableEntity, "42000"},
	ClassRefused:      {7, http.StatusUnprocessableEntity, "22000"},
	ClassDenied:       {4, http.StatusForbidden, "42501"},
	ClassVerification: {6, http.StatusUnprocessableEntity, "XX000"},
	ClassConflict:     {1, http.StatusConflict, "55000"},
	ClassNetwork:      {5, http.StatusBadGateway, "XX000"},
	ClassLocal:        {8, http.StatusServiceUnavailable, "58000"},

	Code(InvalidQuery):                  {SQLState: "42601"},
	Code(ReadOnlyQuery):                 {SQLState: "25006"},
	Code(NoActiveTransaction):           {SQLState: "25P01"},
	Code(NoSuchSavepoint):               {SQLState: "3B001"},
	Code(TransactionAborted):            {SQLState: "25P02"},
	Code(UnsupportedTransactionControl): {SQLState: "0A000"},
	Code(RowCountUnknown):               {SQLState: "40003"},
	Code(NoSuchEntry):                   {SQLState: "42P01"},
	Code(NoSuchAction):                  {SQLState: "42883"},
	Code(UnknownName):                   {SQLState: "42703"},
	Code(NotDeployed):                   {HTTP: http.StatusNotFound},
	Code(PersonalContract):              {SQLState: "42501"},
	Code(CallerNotAllowed):              {SQLState: "42501"},
	Code(ArgumentMismatch):              {SQLState: "22023"},
	Code(RequireFailed):                 {SQLState: "P0001"},
	Code(CheckViolation):                {SQLState: "23514"},
	Code(UniqueViolation):               {SQLState: "23505"},
	Code(KeyCollision):                  {SQLState: "23505"},
	Code(KeysExhausted):                 {SQLState: "2200H"},
	Code(NotNullViolation):              {SQLState: "23502"},
	Code(ForeignKeyViolation):           {SQLState: "23503"},
	Code(SerializationFailure):          {SQLState: "40001"},
	Code(NotInTransaction):              {SQLState: "0A000"},
	Code(LockTimeout):                   {HTTP: http.StatusServiceUnavailable, SQLState: "55P03"},
	Code(Deadlock):                      {SQLState: "40P01"},
	Code(RowChangesForbidden):           {SQLState: "0A000"},
	Code(UnsupportedDatabase):           {SQLState: "0A000"},
	Code(InvalidRequest):                {HTTP: http.StatusBadRequest},
	Code(UnitTooLarge):                  {HTTP: http.StatusRequestEntityTooLarge, SQLState: "54000"},
	Code(QuerySpaceExceeded):            {HTTP: http.StatusUnprocessableEntity, SQLState: "53400"},
	Code(QuerySpaceInUse):               {HTTP: http.StatusServiceUnavailable, SQLState: "53000"},
	Code(ContractOwnerChanged):          {Exit: 7},
	Code(DeployOutdated):                {Exit: 7},
	Code(Unauthenticated):               {HTTP: http.StatusUnauthorized},
	Code(OutcomeUnknown):                {SQLState: "40003"},
	Code(ProducerNotConnected):          {SQLState: "57P03"},
	Code(OverMemoryBudget):              {SQLState: "53200"},
	Code(Bug):                           {Exit: 70},
}

// StatusOf returns the status of a code.
func StatusOf(code string) Status {
	class, own := cmp.Or(statuses[ClassOf(code)], Internal), statuses[Code(code)]
	return Status{cmp.Or(own.Exit, class.Exit), cmp.Or(own.HTTP, class.HTTP), cmp.Or(own.SQLState, class.SQLState)}
}

// Interrupted is the exit status of a command that the user has interrupted.
const Interrupted = 130

// ExitStatus returns the exit status of a command that ends with an error.
func ExitStatus(err error) int {
	if errors.Is(err, context.Canceled) {
		return Interrupted
	}
	if f := Shown(err); f != nil {
		return StatusOf(f.ID).Exit
	}
	return Internal.Exit
}
