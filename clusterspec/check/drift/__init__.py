"""Settings that changed outside Git: reads them from each product, and stores the accepted ones."""
