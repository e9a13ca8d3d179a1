-- Read rules. Through a server, only its buyer and its seller see a sale, and arbiters while
-- it is disputed. Offers are public. The id of a sale should be random, because buy tells
-- whether an id is taken. Use a confidential coin, or its balances show the payments.

READ RULE ON sale FOR PUBLIC WHERE buyer = @caller;
READ RULE ON sale FOR PUBLIC WHERE offer IN (SELECT id FROM offer WHERE seller = @caller);
READ RULE ON sale FOR ROLE (arbiter) WHERE state = 'disputed';
READ RULE ON licence FOR PUBLIC WHERE holder = @caller;
READ RULE ON licence FOR PUBLIC WHERE offer IN (SELECT id FROM offer WHERE seller = @caller);
READ RULE ON recipient FOR PUBLIC WHERE buyer = @caller;
READ RULE ON recipient FOR PUBLIC WHERE offer IN (SELECT id FROM offer WHERE seller = @caller);
READ RULE ON parcel FOR PUBLIC WHERE sale IN (SELECT id FROM sale WHERE buyer = @caller);

CREATE INDEX offer_seller ON offer(seller);
CREATE INDEX sale_buyer ON sale(buyer);
CREATE INDEX sale_offer ON sale(offer);
CREATE INDEX licence_holder ON licence(holder);
CREATE INDEX licence_offer ON licence(offer);
