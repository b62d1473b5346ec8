package identity

import (
	"fmt"

	"pupil/internal/model/gallery"
)

// alikeFrom is a threshold that only a network which hardly sees its input asks for.
const alikeFrom = 0.99

// faultOf says why a gallery's threshold will name hardly anybody, or returns "". doubles says that some identities seem to be one person.
func faultOf(g *gallery.Gallery, doubles bool) string {
	const preparation = `the images may be prepared wrongly: check "normalize", "bgr" and "landmarks" in the model's config.json`
	t, faces := g.Threshold, g.Faces != nil
	if t == nil {
		return ""
	}
	alike := faces && t.Cosine >= alikeFrom
	if few := t.Known > 0 && (t.Accepted == 0 && !t.Cautious || faces && t.Accepted < 0.5); !few && !alike {
		return ""
	}
	var cause string
	switch {
	case alike && t.Unknown == 0 && t.Strangers == 0:
		cause = "The photographs look almost the same to the model. If they are copies of one shot, add different ones; otherwise " + preparation
	case alike:
		cause = "All faces look almost the same to the model, so " + preparation + ". Some networks scale their pixels themselves"
	case doubles:
		cause = "One person may be enrolled under two names; otherwise " + preparation
	case t.Strangers > 0 && t.StrangersCosine == t.Cosine:
		cause = "The strangers ask for it: take any enrolled identity out of them, raise --false-accept, or use a better model"
	case faces:
		cause = "The model hardly tells these people apart. If it is a face network and each folder shows one person, " + preparation
	default:
		cause = "The model hardly tells these identities apart: look for images in the wrong folder, raise --false-accept, or use a better model"
	}
	return fmt.Sprintf("the threshold of %.4f will give few images their right name. %s", t.Cosine, cause)
}
