using System.Runtime.InteropServices;

namespace KvStore.Search.Indexing.Postings;

/// <summary>How often a term occurs in one field of a document.</summary>
/// <param name="Document">The document's id.</param>
/// <param name="Field">The field's position among those that share a vocabulary.</param>
/// <param name="Count">In a change, 0 removes the posting.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Posting(int Document, int Field, int Count);
