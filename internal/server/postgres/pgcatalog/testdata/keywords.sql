-- Writes keywords.txt.
SELECT catcode, barelabel, catdesc, baredesc, string_agg(word, ' ' ORDER BY word) FROM pg_get_keywords() GROUP BY 1, 2, 3, 4 ORDER BY 1, 2;
