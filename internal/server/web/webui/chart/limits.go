package chart

const (
	// MaxRows is the most rows in a chart. More would be narrower than a pixel.
	MaxRows = 1000

	// maxSeries is the number of colours that the pages have.
	maxSeries = 8

	// maxMagnitude keeps the length of an axis finite.
	maxMagnitude = 1e300

	// maxTickText and maxLabel are how many characters of a label an axis and the title of a mark show.
	maxTickText = 20
	maxLabel    = 200
)
