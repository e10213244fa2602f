---
scribe_name: nobody
scribe_rounds: 1
